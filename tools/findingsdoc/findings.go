package main

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// declarations says where and how the source names findings. Every condition is a finding, too.
var declarations = []struct{ files, before, prefix string }{
	{"internal/*/*.go", `ConditionType += `, ""},
	{"internal/autoscaling/host*.go", `\bHost\w+ += `, "HOST_"},
	{"internal/explain/*.go", `(?:\b[Kk]ind\w*[\w., ]*[:=]|\.Type =) +`, ""},
	{"cmd/asctl/command/doctor*.go", `\bKind: +`, ""},
}

// declared returns the file that names each finding.
func declared(repository fs.FS) (map[string]string, error) {
	names := map[string]string{}
	for _, d := range declarations {
		pattern := regexp.MustCompile(d.before + `"([A-Z][A-Z0-9_]*[A-Z0-9])"`)
		files, err := fs.Glob(repository, d.files)
		if err != nil {
			return nil, err
		}
		for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
			text, err := fs.ReadFile(repository, file)
			if err != nil {
				return nil, err
			}
			for _, found := range pattern.FindAllSubmatch(text, -1) {
				names[d.prefix+string(found[1])] = file
			}
		}
	}
	return names, nil
}

// findingTables returns a table for each heading of the text. Its other lines are a name and its meaning.
func findingTables(repository fs.FS, text string) (string, error) {
	missing, err := declared(repository)
	if err != nil {
		return "", err
	}
	var tables strings.Builder
	for line := range strings.Lines(text) {
		switch name, meaning, _ := strings.Cut(strings.TrimSpace(line), " "); {
		case meaning == "":
		case name == "##":
			fmt.Fprintf(&tables, "\n## %s\n\n| Name | Meaning |\n|---|---|\n", meaning)
		case missing[name] == "":
			err = errors.Join(err, fmt.Errorf("%s is described twice, or is not in the source", name))
		default:
			fmt.Fprintf(&tables, "| `%s` | %s |\n", name, meaning)
			delete(missing, name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		err = errors.Join(err, fmt.Errorf("%s of %s needs a line in tools/findingsdoc/meanings.txt", name, missing[name]))
	}
	return tables.String(), err
}
