package cli

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/providers/configfile"
)

// file is a parsed file of commands: YAML that names a cloud's command-line program, and has jq expressions that build the
// arguments of each operation and read its output.
type file struct {
	program  string
	id       *regexp.Regexp // matches each id of a server
	server   *expression    // from the program's form of a server to ours
	commands map[string]*command
	errors   []errorRule
}

// command is one call of the cloud. Only args is always set.
type command struct {
	name     string
	args     *expression
	input    *expression
	result   *expression
	notFound string // a pattern with idPlaceholder
	ignore   *regexp.Regexp
	// nullIsEmpty is for a program that prints null for an empty list, as many that are written in Go do.
	nullIsEmpty bool
}

// idPlaceholder stands for the server's id in the pattern notFound.
const idPlaceholder = "$id"

// commandForm is what a file may say about a command.
type commandForm struct {
	variables  []string
	keys       []string // besides args and input
	isOptional bool
	isList     bool // its result is an array
}

var listKeys = []string{"result", "nullIsEmpty"}

var commandForms = map[string]commandForm{
	"store":   {keys: []string{"result"}},
	"types":   {keys: listKeys, isOptional: true, isList: true},
	"list":    {variables: []string{"$cluster"}, keys: listKeys, isList: true},
	"named":   {variables: []string{"$name"}, keys: listKeys, isList: true},
	"get":     {variables: []string{"$id"}, keys: []string{"result", "notFound"}},
	"create":  {variables: createVariables, keys: []string{"result"}},
	"start":   {variables: []string{"$id"}, keys: []string{"ignore"}},
	"stop":    {variables: []string{"$id", "$type", "$force"}, keys: []string{"ignore"}},
	"delete":  {variables: []string{"$id"}, keys: []string{"ignore"}},
	"label":   {variables: []string{"$id", "$labels"}, keys: []string{"ignore"}},
	"unlabel": {variables: []string{"$id", "$labels"}, keys: []string{"ignore"}},
}

// fileReader collects all mistakes of a file.
type fileReader struct {
	configfile.Reader
	env map[string]string
}

// readFile returns the file at the path, or an error with a line for each mistake. Its expressions have env in $ENV.
func readFile(path string, env map[string]string) (*file, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var document yaml.Node
	if err := cmp.Or(yaml.Unmarshal(text, &document), configfile.CheckOneDocument(text)); err != nil {
		return nil, configfile.NameInvisible(err, text)
	}
	if len(document.Content) == 0 {
		return nil, errors.New("the file is empty")
	}
	r := &fileReader{env: env}
	f := r.file(document.Content[0])
	return f, configfile.NameInvisible(r.Err(), text)
}

func (r *fileReader) file(node *yaml.Node) *file {
	const place = "the file"
	names := slices.Sorted(maps.Keys(commandForms))
	values := r.keys(node, place, slices.Concat([]string{"program", "id", "server", "errors"}, names))
	r.require(node, place, values, "program", "id", "server")
	f := &file{
		program:  r.program(values["program"]),
		server:   r.expression(values["server"], "server", nil),
		commands: map[string]*command{},
		errors:   r.errorRules(values["errors"]),
	}
	if id := r.pattern(values["id"], "id"); id != nil {
		f.id = regexp.MustCompile(`^(?:` + id.String() + `)$`)
	}
	for name, form := range commandForms {
		if !form.isOptional {
			r.require(node, place, values, name)
		}
		if values[name] != nil {
			f.commands[name] = r.command(values[name], name, form)
		}
	}
	return f
}

func (r *fileReader) program(node *yaml.Node) string {
	program := r.text(node, "program")
	isRelative := strings.Contains(program, "/") && !filepath.IsAbs(program)
	if isRelative || strings.ContainsAny(program, " \t\n") {
		r.Errorf(node, "program", "%q must be a name in PATH or an absolute path, without arguments", program)
	}
	return program
}

func (r *fileReader) command(node *yaml.Node, name string, form commandForm) *command {
	values := r.keys(node, name, slices.Concat([]string{"args", "input"}, form.keys))
	r.require(node, name, values, "args")
	inputVariables := form.variables
	if name == "create" {
		inputVariables = slices.Concat(form.variables, []string{userDataVariable})
	}
	c := &command{
		name:   name,
		args:   r.expression(values["args"], name+".args", form.variables),
		input:  r.expression(values["input"], name+".input", inputVariables),
		result: r.expression(values["result"], name+".result", form.variables),
		ignore: r.pattern(values["ignore"], name+".ignore"),
	}
	if pattern := r.pattern(values["notFound"], name+".notFound"); pattern != nil {
		c.notFound = pattern.String()
		if !strings.Contains(c.notFound, idPlaceholder) {
			r.Errorf(values["notFound"], name+".notFound", "must contain %s, so that no other failure counts as the loss of a server",
				idPlaceholder)
		}
	}
	if node := values["nullIsEmpty"]; node != nil && node.Decode(&c.nullIsEmpty) != nil {
		r.Errorf(node, name+".nullIsEmpty", "must be true or false")
	}
	if form.isList && c.result != nil && takesAnythingForAList(c.result) {
		r.Errorf(values["result"], name+".result", "yields a list even for the output {} or null, so a fault would look like "+
			"an empty list: write .servers or arrays | map(...), without ? and //; if the program prints null for none, set nullIsEmpty")
	}
	return c
}

func takesAnythingForAList(result *expression) bool {
	return slices.ContainsFunc([]any{nil, map[string]any{}}, func(output any) bool {
		value, _ := result.one(context.Background(), output, nil) // an error is what such output should cause
		_, isList := value.([]any)
		return isList
	})
}

// keys returns the values of a mapping that may have only the known keys. A key without a value counts as missing.
func (r *fileReader) keys(node *yaml.Node, place string, known []string) map[string]*yaml.Node {
	values := map[string]*yaml.Node{}
	for key, value := range r.Mapping(node, place) {
		switch {
		case !slices.Contains(known, key):
			r.Errorf(&value, place, "unknown key %q; the keys are %s", key, strings.Join(known, ", "))
		case value.Kind == yaml.AliasNode:
			values[key] = value.Alias
		case value.ShortTag() != "!!null":
			values[key] = &value
		}
	}
	return values
}

func (r *fileReader) require(node *yaml.Node, place string, values map[string]*yaml.Node, keys ...string) {
	for _, key := range keys {
		if values[key] == nil {
			r.Errorf(node, place, "the key %s is missing", key)
		}
	}
}

// text returns "" for a node that is nil or has a mistake.
func (r *fileReader) text(node *yaml.Node, place string) string {
	if node == nil {
		return ""
	}
	text := strings.TrimSpace(node.Value)
	if node.Kind != yaml.ScalarNode || text == "" {
		r.Errorf(node, place, "must be text: put it in single quotes, or on the lines after a |")
		return ""
	}
	return text
}

// pattern returns nil for a node that is nil or has a mistake.
func (r *fileReader) pattern(node *yaml.Node, place string) *regexp.Regexp {
	text := r.text(node, place)
	if text == "" {
		return nil
	}
	// Each pattern must also compile as a part of another, and with an id in it.
	_, err := regexp.Compile(`(?:` + strings.ReplaceAll(text, idPlaceholder, "1") + `)`)
	pattern, plainErr := regexp.Compile(text)
	if err := cmp.Or(plainErr, err); err != nil {
		r.Errorf(node, place, "%v", err)
		return nil
	}
	return pattern
}

// expression returns nil for a node that is nil or has a mistake.
func (r *fileReader) expression(node *yaml.Node, place string, variables []string) *expression {
	text := r.text(node, place)
	if text == "" {
		return nil
	}
	e, err := compile(place, text, variables, r.env)
	if err != nil {
		r.Errorf(node, place, "%v", err)
	}
	return e
}
