# Prints the targets of a Makefile that have a description: first those in the variable everyday, then the others.
/^[a-z-]+:.*## / {
	names[++count] = $1
	lines[$1] = sprintf("  %-14s %s\n", $1, $2)
}

END {
	print "Every day:"
	firstCount = split(everyday, first, " ")
	for (i = 1; i <= firstCount; i++) {
		printf "%s", lines[first[i]]
		delete lines[first[i]]
	}
	print "\nOthers:"
	for (i = 1; i <= count; i++)
		printf "%s", lines[names[i]]
}
