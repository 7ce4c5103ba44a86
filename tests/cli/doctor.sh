#!/bin/sh
# drd doctor says what is wrong with the parts of drd that lie beside it, and what to do.
#   doctor.sh BUILD SCRATCH
. "$(dirname "$0")/lib.sh"

mkdir "parts of drd"
cp "$1/drd" "$1/drd_loader" "$1/libdrd_shim.so" "parts of drd"
drd="./parts of drd/drd"

# says STATUS LEVEL WORDS: of the loader.
says() {
    expect "$1" "$drd" doctor
    grep -q "^$2 *loader  *$3" out || wrong "not $2: $3"
}

says 0 ok "/.*/parts of drd/drd_loader$"
sed 's/drd_loader of drd /&7./' "$1/drd_loader" >"parts of drd/drd_loader"
says 125 fail "/.*/drd_loader is from a different build than drd (drd_loader of drd 7.*). Build all of drd"
: >"parts of drd/drd_loader"
says 125 fail "/.*/drd_loader is from a different build than drd. Build all of drd"
rm "parts of drd/drd_loader"
says 125 fail "drd_loader is not in drd's directory .*, so nothing can be recorded. Build all of drd"

leave
