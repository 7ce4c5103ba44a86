# Reads the text of a `run` step, and prints its one command without the pipe or redirection that follows.
# Exit status 1: the text needs a shell, because it has several commands or reads a file.
{ text = text (NR > 1 ? "\n" : "") $0 }

END {
    sub(/^[ \t\n]+/, "", text)
    sub(/[ \t\n]+$/, "", text)
    for (i = 1; i <= length(text); i++) {
        c = substr(text, i, 1)
        pair = substr(text, i, 2)
        if (quote != "'" && c == "\\") {
            i++
        } else if (quote) {
            quote = c == quote ? "" : quote
        } else if (c == "'" || c == "\"" || c == "`") {
            quote = c
        } else if (pair == "$(") {
            depth++
            i++
        } else if (depth) {
            depth += (c == "(") - (c == ")")
        } else if (pair == ">&" || pair == "&>" || c == ">" || (c == "|" && pair != "||")) {
            end = end ? end : i
            i += pair ~ /&/
        } else if (index(";&|<()\n", c)) {
            exit 1
        }
    }

    command = end ? substr(text, 1, end - 1) : text
    if (substr(text, end, 1) == ">")
        sub(/[ \t][0-9]$/, "", command)
    print command
}
