package manifest

import "go.yaml.in/yaml/v3"

const fileType = "autoscaling.v1.File"

// ReadFrom returns the text of the file that `from` names.
type ReadFrom func(name string) (string, error)

// withContent returns an entry of files with content in the place of from.
func (w walker) withContent(entry *yaml.Node) *yaml.Node {
	from, content := child(entry, "from"), child(entry, "content")
	if content != nil && content.Tag == "!!binary" {
		w.problem(content, "content must be text: put binary files into the image")
	}
	if from == nil {
		return entry
	}
	replaced := placed(mapping(), entry)
	for key, value := range pairs(entry) {
		if key.Value != "from" {
			replaced.Content = append(replaced.Content, key, value)
		}
	}
	switch {
	case content != nil, child(entry, "secret") != nil:
		w.problem(from, "from, content and secret exclude each other")
	case from.Value == "":
		w.problem(from, "from: expected the name of a file, such as ./nginx.conf")
	case w.readFrom == nil:
		w.problem(from, "from needs a manifest in a directory: use -f FILE, or write content")
	default:
		read, err := w.readFrom(from.Value)
		if err != nil {
			w.problem(from, "from: %v", err)
		}
		replaced.Content = append(replaced.Content, placed(text("content"), from), placed(text(read), from))
	}
	return replaced
}
