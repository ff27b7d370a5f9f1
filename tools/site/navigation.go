package main

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
)

const indexName = "README.md"

// indexLine matches the line that an index has for a page, or for the index of a folder.
var indexLine = regexp.MustCompile(`(?m)^- \[([^\]]+)\]\(([\w-]+(?:/README)?\.md)\): `)

// navigation returns a folder's index and the pages that it lists, in the form of MkDocs' setting nav. It fails if the index
// leaves out a page.
func navigation(docs fs.FS, folder string) ([]any, error) {
	index := path.Join(folder, indexName)
	text, err := fs.ReadFile(docs, index)
	if err != nil {
		return nil, err
	}
	entries := []any{index}
	listed := []string{index}
	for _, line := range indexLine.FindAllStringSubmatch(string(text), -1) {
		title := line[1]
		page := path.Join(folder, line[2])
		var entry any = page
		if path.Dir(page) != folder {
			if entry, err = navigation(docs, path.Dir(page)); err != nil {
				return nil, err
			}
		}
		entries = append(entries, map[string]any{title: entry})
		listed = append(listed, page)
	}
	return entries, checkListed(docs, folder, listed)
}

func checkListed(docs fs.FS, folder string, listed []string) error {
	for _, pattern := range []string{"*.md", "*/" + indexName} {
		pages, err := fs.Glob(docs, path.Join(folder, pattern))
		if err != nil {
			return err
		}
		for _, page := range pages {
			if !slices.Contains(listed, page) {
				return fmt.Errorf("%s has no line such as \"- [Title](page.md): what it has.\" for docs/%s",
					path.Join("docs", folder, indexName), page)
			}
		}
	}
	return nil
}
