package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
)

// source is what the page has to agree with.
type source struct {
	holds, actions, causes []string // the names of the constants, in the order of their values
	messages               string   // the files that have the sentences of activities and of `asctl explain`
}

func readSource(repository fs.FS) (source, error) {
	holds, holdsErr := constants(repository, "internal/core/disruption/hold.go", "holdCount")
	actions, actionsErr := constants(repository, "internal/core/disruption/policy.go", "")
	causes, causesErr := constants(repository, "internal/core/disruption/cause.go", "causeCount")
	messages, messagesErr := readMessages(repository)
	return source{holds, actions, causes, messages}, errors.Join(holdsErr, actionsErr, causesErr, messagesErr)
}

// constants returns the names in the file's first block of constants, up to the one that counts them, if there is one.
func constants(repository fs.FS, file, count string) (names []string, _ error) {
	text, err := fs.ReadFile(repository, file)
	if err != nil {
		return nil, err
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), file, text, 0)
	if err != nil {
		return nil, err
	}
	for _, declaration := range parsed.Decls {
		block, ok := declaration.(*ast.GenDecl)
		if !ok || block.Tok != token.CONST {
			continue
		}
		for _, spec := range block.Specs {
			name := spec.(*ast.ValueSpec).Names[0].Name
			if name == count {
				break
			}
			names = append(names, name)
		}
		return names, nil
	}
	return nil, fmt.Errorf("%s has no constants", file)
}

func readMessages(repository fs.FS) (string, error) {
	files, err := fs.Glob(repository, "internal/autoscaling/note/wording*.go")
	if err != nil {
		return "", err
	}
	var all []byte
	for _, file := range files {
		text, err := fs.ReadFile(repository, file)
		if err != nil {
			return "", err
		}
		all = append(all, text...)
	}
	return string(all), nil
}
