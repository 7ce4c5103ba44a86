#!/bin/sh
# Files that people save are UTF-8. One in UTF-16 is refused with the command that converts it, unless it is XML.
#   encodings.sh BUILD SCRATCH
. "$(dirname "$0")/../lib.sh"

# windows: the standard input with a byte order mark and CRLF
windows() {
    printf '\357\273\277'
    sed 's/$/\r/'
}
advice='not UTF-8 text; if it is UTF-16, convert it with: iconv -f UTF-16 -t UTF-8'

expect 1 "$drd" record -o bad.drd -- sh -c 'echo "FATAL: no leader"; exit 1'
expect 1 "$drd" triage --json bad.drd
grep -o '4:[0-9a-f]*-[A-Z]*' out | head -n 1 | windows >known.txt
expect 0 "$drd" triage --known known.txt bad.drd
for encoding in UTF-16LE UTF-16BE; do
    iconv -f UTF-8 -t $encoding known.txt >'my known.txt'
    refuse 128 "drd*: my known.txt: $advice 'my known.txt'" "$drd" triage --known 'my known.txt' bad.drd
    eval "$(sed 's/.*with: //' err)" >converted.txt
    expect 0 "$drd" triage --known converted.txt bad.drd
done

# Nobody names this file, so DRD must not take it for missing.
echo '# probes' | iconv -t UTF-16 >drd.probes
refuse 129 "drd*drd.probes: $advice *drd.probes*" "$drd" explain bad.drd
expect 0 "$drd" ls
rm drd.probes

# A log may have zero bytes: truncating a file that a program still writes leaves them at its start.
passed='=== RUN   TestA
--- PASS: TestA (0.00s)
PASS
ok  	example.com/a	0.1s'
echo "$passed" | windows >windows.log
printf '\0\0\0\0\0%s\n' "$passed" >truncated.log
for log in windows.log truncated.log; do
    expect 0 "$drd" catch --failed $log -- false
    has '^No test failed'
done
for encoding in UTF-16 UTF-16LE UTF-16BE; do
    echo "$passed" | iconv -t $encoding >wide.log
    refuse 128 "drd*: wide.log: $advice wide.log" "$drd" catch --failed wide.log -- false
done

# report DECLARED ACTUAL
report() {
    printf '<?xml version="1.0" encoding="%s"?>\n<testsuite><testcase name="\303\251"/></testsuite>\n' "$1" |
        iconv -f UTF-8 -t "$2" >reports/TEST-a.xml
}
mkdir reports
for encoding in UTF-8 UTF-16 UTF-16BE ISO-8859-1; do
    report $encoding $encoding
    expect 0 "$drd" catch --failed reports -- false
    has '^No test failed'
done
for pair in 'UTF-8 UTF-16' 'UTF-16 UTF-8' 'windows-1252 windows-1252'; do
    report "${pair% *}" "${pair#* }"
    refuse 128 'drd*: reports/TEST-a.xml: line 1: *encoding*; save the report as UTF-8, and declare that encoding' \
        "$drd" catch --failed reports -- false
done
leave
