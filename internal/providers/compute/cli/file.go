package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/providers/configfile"
)

const (
	// defaultLag allows for EC2, which may deny a new server for that long.
	defaultLag  = 2 * time.Minute
	maxLag      = 10 * time.Minute
	maxFileSize = 256 << 10
)

// file is a parsed file of commands: YAML that names a cloud's command-line program, and has jq expressions that build the
// arguments of each operation and read its output.
type file struct {
	program  string
	id       *regexp.Regexp // matches each id of a server
	server   *expression    // from the program's form of a server to ours
	lag      time.Duration  // how old the state may be that list, named and get show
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
	// nullIsNotFound is for a program that succeeds without a server if it does not know the id.
	nullIsNotFound bool
	// outputIsText gives the output to result as one string, for a program that names its account in no JSON.
	outputIsText bool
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

var listKeys = []string{"result", "nullIsEmpty", "ignore"}

var commandForms = map[string]commandForm{
	"store":   {keys: []string{"result", "outputIsText"}},
	"types":   {keys: listKeys, isOptional: true, isList: true},
	"list":    {variables: []string{"$cluster"}, keys: listKeys, isList: true},
	"named":   {variables: []string{"$name"}, keys: listKeys, isList: true},
	"get":     {variables: []string{"$id"}, keys: []string{"result", "notFound", "nullIsNotFound"}},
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
	text, err := readBounded(path)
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

func readBounded(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxFileSize+1))
	if len(text) > maxFileSize {
		return nil, fmt.Errorf("the file is larger than %d KiB", maxFileSize>>10)
	}
	return text, err
}

func (r *fileReader) file(node *yaml.Node) *file {
	const place = "the file"
	names := slices.Sorted(maps.Keys(commandForms))
	values := r.keys(node, place, slices.Concat([]string{"program", "id", "server", "lag", "errors"}, names))
	r.require(node, place, values, "program", "id", "server")
	f := &file{
		program:  r.program(values["program"]),
		server:   r.expression(values["server"], "server", nil),
		lag:      r.lag(values["lag"]),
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

func (r *fileReader) lag(node *yaml.Node) time.Duration {
	if node == nil {
		return defaultLag
	}
	lag, err := time.ParseDuration(strings.TrimSpace(node.Value))
	if err != nil || lag < 0 || lag > maxLag {
		r.Errorf(node, "lag", "must be a duration from 0s to 10m, such as 45s")
	}
	return lag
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

		nullIsEmpty:    r.flag(values["nullIsEmpty"], name+".nullIsEmpty"),
		nullIsNotFound: r.flag(values["nullIsNotFound"], name+".nullIsNotFound"),
		outputIsText:   r.flag(values["outputIsText"], name+".outputIsText"),
	}
	if pattern := r.pattern(values["notFound"], name+".notFound"); pattern != nil {
		c.notFound = pattern.String()
		if !strings.Contains(c.notFound, idPlaceholder) {
			r.Errorf(values["notFound"], name+".notFound", "must contain %s, so that no other failure counts as the loss of a server",
				idPlaceholder)
		}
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

// flag returns false for a node that is nil or has a mistake.
func (r *fileReader) flag(node *yaml.Node, place string) (isSet bool) {
	if node == nil {
		return false
	}
	if err := node.Decode(&isSet); err != nil {
		r.Errorf(node, place, "must be true or false")
	}
	return isSet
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
