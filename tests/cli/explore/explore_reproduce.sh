#!/bin/sh
# REPRODUCE repeats a failure in a shell with another environment, PATH, directory and store.
#   explore_reproduce.sh BUILD SCRATCH
build=$(cd "$1" && pwd)
. "$(dirname "$0")/../lib.sh"
unset DRD_STORE
mkdir -p "$scratch/the project/.drd" "$scratch/elsewhere/.drd" "$scratch/bin"
cd "$scratch/the project"
echo 7 >status
printf 'from 1s\n' >model
cat >"$scratch/bin/flavored" <<'END'
#!/bin/sh
[ "$FLAVOR" = bitter ] || exit 0
echo "too $FLAVOR"
exit "$(cat status)"
END
chmod +x "$scratch/bin/flavored"

search() {
    env FLAVOR=bitter PATH="$scratch/bin:$PATH" "$drd" explore --model model --seeds 1..1 "$@" -- flavored
}

repeats() {
    line=$(sed -n 's/^   REPRODUCE  //p' out)
    expect 7 env -i PATH="$build:/usr/bin:/bin" sh -c "cd '$scratch/elsewhere' && $line"
    grep -q 'too bitter' out || wrong "$line prints something else"
}

expect 1 search
repeats
[ "$(find "$scratch/elsewhere/.drd" -name '?*.drd' | wc -l)" -eq 1 ] || wrong "the new run is not in the store of its shell"

# A screen gets a short command.
export COLUMNS=80
expect 1 search
unset COLUMNS
[ "$(wc -L <out)" -le 80 ] || wrong "the summary is too wide"
kept=$(sed -n 's/^   REPRODUCE  drd simulate --again //p' out)
expect 7 "$drd" simulate --again "$kept" -o again.drd
grep -q 'too bitter' out || wrong "--again prints something else"
refuse 129 '*takes no command*' "$drd" simulate --again "$kept" -- true
cp again.drd copy.drd
expect 125 "$drd" simulate --again copy.drd

expect 1 search --shard 1/1 -o parts
repeats
expect 1 "$drd" explore --merge parts
repeats

rm .drd/runs/*.drd
expect 1 search --resume
grep -q 'No run is left' out && ! grep -q -- --environment out || wrong "names a run that is gone"
leave
