package main

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// repositoryURL is where the site finds the files outside docs/. GitHub redirects it for a directory.
const repositoryURL = "https://github.com/asctl/as/blob/main/"

// codeOrLink matches code first, so that nothing in it is taken for a link. Only a relative link has the submatch.
var codeOrLink = regexp.MustCompile("(?ms)^ *```.*?^ *```|`[^`\n]*`|\\]\\((\\.\\./[^)\\s]+)\\)")

// copyPages copies the manual's pages and pictures into a directory.
func copyPages(docs fs.FS, directory string) error {
	return fs.WalkDir(docs, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		target := filepath.Join(directory, name)
		if entry.IsDir() {
			return os.MkdirAll(target, 0o755)
		}
		content, err := fs.ReadFile(docs, name)
		if err != nil {
			return err
		}
		if isPage(name) {
			content = []byte(renderTranscripts(linkToRepository(name, string(content))))
		}
		return os.WriteFile(target, content, 0o644)
	})
}

func isPage(name string) bool { return path.Ext(name) == ".md" }

// linkToRepository makes those links of a page absolute that leave docs/.
func linkToRepository(page, text string) string {
	return codeOrLink.ReplaceAllStringFunc(text, func(found string) string {
		link := codeOrLink.FindStringSubmatch(found)[1]
		target := path.Join("docs", path.Dir(page), link)
		if link == "" || strings.HasPrefix(target, "docs/") {
			return found
		}
		return "](" + repositoryURL + target + ")"
	})
}
