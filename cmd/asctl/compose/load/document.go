package load

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// document is one YAML document of a Compose file.
type document struct {
	// name is that of the file in messages.
	name string
	root *yaml.Node
}

func (d *document) at(node *yaml.Node) translate.Position {
	return translate.Position{File: d.name, Line: node.Line}
}

var syntaxError = regexp.MustCompile(`^yaml: (?:line (\d+): )?(.*)`)

// parse records the documents of a file. A file with a mistake has none.
func (r *reader) parse(path string, content []byte) {
	r.documents[path] = nil
	at := translate.Position{File: r.shown(path)}
	if len(content) > MaxFileSize {
		r.refuse(at, "the file is larger than %d MiB, which is the limit for a Compose file", MaxFileSize>>20)
		return
	}
	r.texts = append(r.texts, string(content))
	var documents []*document
	decoder := yaml.NewDecoder(bytes.NewReader(content))
	for len(documents) <= maxDocuments {
		var node yaml.Node
		err := decoder.Decode(&node)
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			r.refuseSyntax(at, content, err)
			return
		}
		d := &document{name: at.File, root: node.Content[0]}
		if d.root.Kind != yaml.MappingNode {
			r.refuse(d.at(d.root),
				"a document of a Compose file must be a mapping, as in services: {…}; remove a --- that nothing follows")
			return
		}
		documents = append(documents, d)
	}
	r.documents[path] = documents
}

// refuseSyntax does not show the line, which may have a password.
func (r *reader) refuseSyntax(at translate.Position, content []byte, err error) {
	message := err.Error()
	if m := syntaxError.FindStringSubmatch(message); m != nil {
		at.Line, _ = strconv.Atoi(m[1])
		message = m[2]
	}
	switch {
	case strings.Contains(message, "UTF-"):
		message += ": save the file as UTF-8"
	case strings.Contains(message, "Unicode character escape"):
		message += `: write the character itself, not a pair such as \ud83d\ude00`
	case bytes.HasPrefix(content, []byte("```")):
		message += ": remove the lines with ```"
	case bytes.Contains(content, []byte("\n\t")):
		message += " (the file is indented with tabs, and YAML needs spaces)"
	case bytes.Contains(content, []byte("\u00a0")):
		message += noBreakHint
	}
	r.refuse(at, "this is not valid YAML: %s", message)
}

func child(mapping *yaml.Node, key string) *yaml.Node {
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		if mapping.Content[i].Value == key {
			return mapping.Content[i+1]
		}
	}
	return nil
}

var (
	composeKey  = regexp.MustCompile(`(?m)(^|\r|\x{feff})["']?(services|include)["']?[ \t]*:`)
	manifestKey = regexp.MustCompile(`(?m)(^|\r|\x{feff})["']?kind["']?[ \t]*:`)
)

// Format is what a file is.
type Format int

const (
	// Unknown is a file with neither services nor kind, such as a further Compose file that only declares volumes.
	Unknown Format = iota
	Compose
	Manifest
)

// FormatOf tells a Compose file from a manifest by its first document's keys. A file that is too large or not valid
// YAML is judged by the beginnings of its lines.
func FormatOf(content []byte) Format {
	head := content[:min(len(content), MaxFileSize)]
	isManifest := manifestKey.Match(head)
	isCompose := composeKey.Match(head)
	if !isManifest && !isCompose && len(content) <= MaxFileSize { // JSON, UTF-16, or indented as a whole
		var node yaml.Node
		if yaml.Unmarshal(content, &node) == nil && len(node.Content) > 0 && node.Content[0].Kind == yaml.MappingNode {
			root := node.Content[0]
			isManifest = child(root, "kind") != nil
			isCompose = child(root, "services") != nil || child(root, "include") != nil
		}
	}
	switch {
	case isManifest:
		return Manifest
	case isCompose:
		return Compose
	}
	return Unknown
}
