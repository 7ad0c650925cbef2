# Shortens the output of --print-man-options for tests/docs.sh, so that the manual describes each option once.
#   known  a file of the options described so far: label, tag and text. Those described here are appended.
#   label  how later blocks refer to this one
#   names  if set, describe exactly these options, without titles
#   old    a file with the block as the page has it now. The explanations under its options are kept.
#   page   the page's name, for errors

# The text without its limits and default.
function stem(text) {
	sub(/( \([^()]*\))?\.$/, "", text)
	return text
}

function fail(message) {
	print "docs: " page ": " message >"/dev/stderr"
	failed = 1
}

# The long name in ".It Fl n , Fl \-count Ar N", without its dashes.
function option_name(item,    word) {
	gsub(/\\/, "", item)
	split(item, word, " ")
	return substr(word[4] == "," ? word[6] : word[3], 2)
}

# An explanation runs from the first .Pp of an option's item to the end of that item, and may contain lists.
function read_explanations(    line, depth, name, lines) {
	while ((getline line <old) > 0) {
		if (depth == 1 && line ~ /^\.(It|El)( |$)/) {
			name = line ~ /^\.It Fl / ? option_name(line) : ""
			lines = 0
			if (name in explanation)
				fail("--" name " is listed twice")
		} else if (!name) {
			if (line !~ /^(\.(Sy|Bl|Fl) |\.Pp$|\(|None besides)/)
				fail("move this line under an option or out of the block: " line)
		} else if (line == ".Pp" || name in explanation) {
			explanation[name] = explanation[name] "\n" line
		} else if (++lines == 2) {
			fail("the explanation of --" name " must begin with .Pp")
		}
		depth += (line ~ /^\.Bl /) - (line == ".El")
	}
	if (depth)
		fail(".Bl and .El do not pair in a block of options")
}

BEGIN {
	read_explanations()
	while ((getline line <known) > 0) {
		split(line, field, "\t")
		key = field[2] stem(field[3])
		where[key] = field[1]
		described[key] = field[3]
	}
	close(known)
	for (missing = i = split(names, field, " "); i > 0; i--)
		wanted[field[i]]
}

/^\.Sy / && !names { title = $0 }
/^\.El$/ && open && !names { print; open = 0 }

/^\.It / {
	tag = $0
	flag = $4 == "," ? $6 : $3
	getline text
	key = tag stem(text)
	name = option_name(tag)
	if (names && !(name in wanted))
		next
	missing--
	notes = substr(text, length(stem(text)) + 2)
	sub(/\.$/, "", notes)
	shared = !names && key in where && (text == described[key] || notes)
	if (shared && !(name in explanation)) {
		group = where[key]
		if (group in flags)
			flags[group] = flags[group] (flags[group] ~ /\)$/ ? ",\n" : " ,\n")
		else
			groups[++count] = group
		flags[group] = flags[group] ".Fl " flag (text == described[key] ? "" : "\n" notes)
		next
	}
	if (!open)
		print (title ? (printed ? ".Pp\n" : "") title "\n" : "") ".Bl -tag -width Ds"
	open = printed = 1
	print tag "\n" text explanation[name]
	delete explanation[name]
	if (!shared)
		print label "\t" tag "\t" text >>known
}

END {
	if (open)
		print ".El"
	if (count)
		print (printed ? ".Pp\n" : "") ".Bl -tag -width Ds -compact"
	for (i = 1; i <= count; i++)
		print ".It " groups[i] "\n" flags[groups[i]]
	if (count)
		print ".El"
	if (!count && !printed)
		print "None besides the common ones."
	for (name in explanation)
		fail("--" name " is explained, but its block has no such option; move or delete the text")
	exit failed || (names && missing)
}
