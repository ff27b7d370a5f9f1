// Site builds the manual as a site with search. It copies docs/ with the links that a site needs, derives the navigation
// from the folders' indexes, and runs MkDocs on the copy:
//
//	go run ./tools/site bin/site
package main

import (
	_ "embed"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"go.yaml.in/yaml/v4"
)

//go:embed manual.css
var styles []byte

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage, from the top of the repository: go run ./tools/site DIRECTORY")
		os.Exit(2)
	}
	if err := build(".", os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "site:", err)
		os.Exit(1)
	}
}

// build replaces the content of the directory site with the manual of the repository.
func build(repository, site string) error {
	scratch, err := os.MkdirTemp("", "as-site")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)

	docs := os.DirFS(filepath.Join(repository, "docs"))
	if err := copyPages(docs, filepath.Join(scratch, "docs")); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(scratch, "docs", "manual.css"), styles, 0o644); err != nil {
		return err
	}
	settings := filepath.Join(scratch, "mkdocs.yml")
	if err := writeSettings(repository, docs, settings); err != nil {
		return err
	}
	if site, err = filepath.Abs(site); err != nil {
		return err
	}
	output, err := exec.Command("mkdocs", "build", "--strict", "--config-file", settings, "--site-dir", site).CombinedOutput()
	if err != nil {
		return fmt.Errorf("mkdocs: %w\n%s", err, output)
	}
	return nil
}

// writeSettings writes a file for MkDocs that adds the navigation to mkdocs.yml.
func writeSettings(repository string, docs fs.FS, file string) error {
	sections, err := navigation(docs, ".")
	if err != nil {
		return err
	}
	inherited, err := filepath.Abs(filepath.Join(repository, "tools", "site", "mkdocs.yml"))
	if err != nil {
		return err
	}
	text, err := yaml.Marshal(map[string]any{"INHERIT": inherited, "nav": sections})
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}
