package command

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/manifest"
)

// maxManifest bounds the size of a file. The server accepts 4 MiB per request.
const maxManifest = manifest.MaxSize

// addFiles adds the flag -f.
func addFiles(c *call, files *[]string) {
	c.command.Flags().StringSliceVarP(files, "filename", "f", nil,
		"`file` or directory with manifests, or - for standard input; may be repeated")
	_ = c.command.MarkFlagFilename("filename", "yaml", "yml", "json")
}

// loadManifests reads all documents of all files in the order to apply them. It returns all mistakes in them: nothing
// has been sent at this point. If they are for the cluster, it names that before any warning.
func loadManifests(c *call, files []string, isForCluster bool) ([]*manifest.Document, error) {
	if len(files) == 0 {
		return nil, app.Usagef("-f FILE is required")
	}
	var documents []*manifest.Document
	var problems manifest.Problems
	var parsed []*manifestFile
	for _, name := range files {
		paths, err := manifestFiles(c, name)
		if err != nil {
			return nil, err
		}
		for _, path := range paths {
			content, err := readManifest(c, path)
			if err != nil {
				return nil, err
			}
			parsed = append(parsed, parseManifest(c, path, content))
		}
	}
	for _, m := range parsed {
		if slices.Contains(files, m.path) || !m.isSource(parsed) {
			documents, problems = append(documents, m.documents...), append(problems, m.problems...)
		}
	}
	problems = append(problems, setNamespaces(c, documents)...)
	if len(problems) > 0 {
		return nil, problems
	}
	if len(documents) == 0 {
		return nil, fmt.Errorf("no manifests in %s", strings.Join(files, ", "))
	}
	if isForCluster {
		c.NoteTarget("namespace " + strings.Join(namespacesOf(documents), " and "))
	}
	for _, d := range documents {
		for _, note := range d.Notes {
			c.Note("warning: %s", note)
		}
		c.noteReferences(d.Spec)
	}
	changeset.SortDocuments(documents)
	return documents, nil
}

func namespacesOf(documents []*manifest.Document) (ids []string) {
	for _, d := range documents {
		ids = append(ids, d.Namespace)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// setNamespaces sets the namespace of each document that has none, and returns the documents that contradict --namespace
// or another document.
func setNamespaces(c *call, documents []*manifest.Document) manifest.Problems {
	var problems manifest.Problems
	first := map[string]*manifest.Document{}
	for _, d := range documents {
		problem := func(format string, args ...any) {
			problems = append(problems, &manifest.Problem{File: d.File, Line: d.Line, Message: fmt.Sprintf(format, args...)})
		}
		switch {
		case d.Namespace == "":
			d.Namespace = c.Flags.Namespace
		case c.Flags.NamespaceGiven && d.Namespace != c.Flags.Namespace:
			problem("%s has namespace %s, but --namespace is %s", d, d.Namespace, c.Flags.Namespace)
		}
		name := changeset.DocumentName(d)
		if other := first[name]; other != nil {
			problem("%s is described twice, first at %s", d, other.Position(""))
		}
		first[name] = d
	}
	return problems
}

func readManifest(c *call, path string) ([]byte, error) {
	in := c.In
	if path != "-" {
		f, err := os.Open(c.Path(path))
		if err != nil {
			return nil, app.FileError(path, err)
		}
		defer f.Close()
		in = f
	}
	content, err := io.ReadAll(io.LimitReader(in, maxManifest+1))
	if err != nil {
		return nil, app.FileError(path, err)
	}
	if len(content) > maxManifest {
		return nil, fmt.Errorf("%s: the file is larger than %d MiB", path, maxManifest>>20)
	}
	return content, nil
}
