# Reads the text of a `run` step, and prints its one command without comments, redirections and the pipe that follows.
# Exit status 1: the text needs a shell, because it has several commands or reads a file.
# Exit status 3: the text is a pipeline whose tests may run after its first command, as in `go list | xargs go test`.
{ text = text $0 "\n" }

# These are the runners of docs/drd-catch.md. DRD runs any other command whole, so a shell around it loses nothing.
function names_runner(words) {
    return (" " words " ") ~ /[ \/](go( -C [^ ]+)? test|cargo( [-+][^ ]+)* (test|nextest)|gotestsum|ctest|pytest|mvnw?|gradlew?|make)[ @]/
}

# Whether the rest of the pipeline only stores or formats the output of the tests.
function is_filtered() {
    if (!has_filter)
        return 1
    return names_runner(command) && !names_runner(rest) && (rest " ") !~ /[ \/]xargs /
}

function word_end() {
    if (word == "")
        return
    if (is_complete)
        exit 1
    if (!is_target && !is_piped)
        command = command (command == "" ? "" : " ") word
    if (!is_target && is_piped)
        rest = rest " " word
    if (awaits_filter && word != "tee")
        has_filter = 1
    word = ""
    is_target = awaits_filter = 0
}

END {
    for (i = 1; i <= length(text); i++) {
        c = substr(text, i, 1)
        pair = substr(text, i, 2)
        if (quote != "'" && c == "\\") {
            word = word (pair == "\\\n" ? "" : pair)
            i++
        } else if (quote) {
            word = word c
            quote = c == quote ? "" : quote
        } else if (c == "'" || c == "\"" || c == "`") {
            word = word c
            quote = c
        } else if (pair == "$(") {
            word = word pair
            depth++
            i++
        } else if (depth) {
            word = word c
            depth += (c == "(") - (c == ")")
        } else if (c == "#" && word == "") {
            i += index(substr(text, i), "\n") - 2
        } else if (pair == "&>" || c == ">") {
            if (c == ">" && word ~ /^[0-9]$/)
                word = ""
            word_end()
            is_target = 1
            i += pair ~ /[&|]/
        } else if (c == "|" && pair != "||") {
            word_end()
            is_piped = awaits_filter = 1
            i += pair == "|&"
        } else if (index(" \t\n", c)) {
            word_end()
            if (c == "\n" && command != "" && !awaits_filter)
                is_complete = 1
        } else if (index(";&|<()", c)) {
            exit 1
        } else {
            word = word c
        }
    }
    word_end()
    if (!is_filtered())
        exit 3
    print command
}
