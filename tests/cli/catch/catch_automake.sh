#!/bin/sh
# drd catch with automake's make check: each test, and each test of a munit program.
#   catch_automake.sh BUILD SCRATCH
# long: it runs automake and configure
# needs: automake
here=$(cd "$(dirname "$0")" && pwd)
. "$here/projects/lib.sh"
project harness
mkdir old
cat >configure.ac <<'END'
AC_INIT([shop], [1])
AM_INIT_AUTOMAKE([foreign no-dependencies])
AC_PROG_CC
AC_CONFIG_FILES([Makefile old/Makefile])
AC_OUTPUT
END
cat >Makefile.am <<'END'
SUBDIRS = old
check_PROGRAMS = unit
unit_SOURCES = like_munit.c
TESTS = unit place.sh skip.sh refuses.sh
XFAIL_TESTS = refuses.sh
TEST_EXTENSIONS = .sh
SH_LOG_COMPILER = sh
TESTS_ENVIRONMENT = SHELF=apples
check-local:
	test -e Makefile
END
sed -i '/"bad\//d; /"hang\//d; /"flaky\//d; /"vote\/S/d' like_munit.c
printf 'AUTOMAKE_OPTIONS = serial-tests\nTESTS = serial\n' >old/Makefile.am
cp /bin/true old/serial
# shellcheck disable=SC2016
echo 'test "$SHELF" = apples' >place.sh
echo 'exit 77' >skip.sh
echo 'exit 1' >refuses.sh
expect 0 autoreconf -i
expect 0 ./configure

expect 1 "$drd" catch --runs 1 --json -- make -j 2 check
holds '.runner == "make check"'
outcomes 'check-local=passed old/serial=passed place.sh=passed refuses.sh=passed skip.sh=skipped vote/Once=passed vote/OnceMore=always_fails voter/Open=passed'

# make builds the change, and only the failed test counts.
sed -i 's/OnceMore", fails/OnceMore", passes/; s/Open", passes/Open", fails/' like_munit.c
expect 0 "$drd" verify @
has '^CURED'

# A test without output gets no words of make.
expect 2 "$drd" record -o silent.drd -- make check SUBDIRS= TESTS=refuses.sh XFAIL_TESTS=
expect 2 "$drd" explain --json silent.drd
holds '.failure.test == "refuses.sh" and .failure.message == null and .failure.others == []'
expect 2 "$drd" record -o said.drd -- make check SUBDIRS= TESTS=skip.sh SH_LOG_COMPILER='ls /missing'
expect 2 "$drd" explain --json said.drd
holds '.failure.test == "skip.sh" and (.failure.message | contains("/missing"))'

echo 'broken' >>like_munit.c
refuse 125 'drd: the tests do not build: *error*' "$drd" catch -- make check
leave
