package load

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/consts"
	"github.com/compose-spec/compose-go/v2/dotenv"
	"github.com/compose-spec/compose-go/v2/template"
	"github.com/compose-spec/compose-go/v2/types"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// envFile is a file of variables.
type envFile struct {
	path string
	// namedAt is the place that names it.
	namedAt    translate.Position
	isOptional bool
	// mayBePipe holds for a file of the command line, such as <(command).
	mayBePipe bool
	format    string
}

// projectVariables returns the variables for interpolation: those of the process, and then those of files.
func (r *reader) projectVariables(o Options, directory string) types.Mapping {
	variables := types.NewMapping(o.Environment)
	names := o.EnvFiles
	if len(names) == 0 {
		names = splitList(variables["COMPOSE_ENV_FILES"])
	}
	fromFiles := types.Mapping{}
	for _, name := range names {
		file := envFile{path: absolute(r.current, name), namedAt: translate.Position{File: "--env-file"}, mayBePipe: true}
		r.readVariables(file, fromFiles, variables.Resolve)
	}
	isDisabled, _ := strconv.ParseBool(variables[consts.ComposeDisableDefaultEnvFile])
	if len(names) == 0 && !isDisabled {
		path := filepath.Join(directory, ".env")
		file := envFile{path: path, namedAt: translate.Position{File: r.shown(o.Files[0].Name)}, isOptional: true}
		r.readVariables(file, fromFiles, variables.Resolve)
	}
	return variables.Merge(fromFiles)
}

// resolveEnvironments adds the variables of env_file to each active service, as compose-go would. That has no limits,
// stops at the first missing file, and quotes the files in its errors.
func (r *reader) resolveEnvironments(in *translate.Input) {
	project := in.Project
	for _, name := range project.ServiceNames() {
		service := project.Services[name]
		own := service.Environment.Resolve(project.Environment.Resolve)
		lookUp := func(key string) (string, bool) {
			if value, isSet := project.Environment[key]; isSet || own[key] == nil {
				return value, isSet
			}
			return *own[key], true
		}
		all := own.ToMapping()
		for _, f := range service.EnvFiles {
			at := in.Origin.Position("services", name, "env_file")
			r.readVariables(envFile{path: f.Path, namedAt: at, isOptional: !bool(f.Required), format: f.Format}, all, lookUp)
		}
		service.Environment = all.ToMappingWithEquals().OverrideBy(own)
		project.Services[name] = service
		r.spendVariables(in.Origin.Position("services", name, "env_file"), service)
	}
}

// readVariables adds the variables of a file. lookUp has those that take precedence in its values.
func (r *reader) readVariables(f envFile, variables types.Mapping, lookUp dotenv.LookupFn) {
	if r.isStopped || f.path == os.DevNull {
		return
	}
	read := readRegular
	if f.mayBePipe {
		read = readLimited
	}
	content, err := read(f.path, MaxFileSize)
	at := translate.Position{File: r.redactValues(r.shown(f.path))}
	isAbsent := errors.Is(err, errMissing) || errors.Is(err, errDirectory) // .env may be that of Python
	switch {
	case isAbsent && f.isOptional:
		return
	case err != nil:
		r.refuse(f.namedAt, "the file of variables %s %v", at.File, err)
		return
	case bytes.IndexByte(content, 0) >= 0:
		r.refuse(at, "the file is not UTF-8: save it as UTF-8")
		return
	case loneReturn.Match(content) && !bytes.Contains(content, []byte("\n")):
		r.refuse(at, "its lines end with a carriage return alone: save it with line feeds")
		return
	case !r.spend(at, interpolationCost(string(content))):
		return
	}
	r.secretFiles[f.path] = true
	bounded := func(key string) (string, bool) {
		value, isSet := lookUp(key)
		if !isSet {
			value, isSet = variables[key]
		}
		if !r.spend(at, cost{bytes: len(value)}) {
			return "", true
		}
		return value, isSet
	}
	switch f.format {
	case "raw":
		parseRaw(content, variables, bounded)
	case "":
		err = dotenv.ParseWithFormat(bytes.NewReader(content), "", variables, bounded, "")
	default:
		r.refuse(f.namedAt, "env_file has the format %.80q: write raw, or leave it out", f.format)
	}
	r.reportVariables(at, string(content), err)
}

var loneReturn = regexp.MustCompile(`\r[^\n]`)

// parseRaw reads the format raw, that of docker run --env-file: a value is the rest of its line.
func parseRaw(content []byte, variables types.Mapping, lookUp dotenv.LookupFn) {
	for line := range strings.Lines(strings.TrimPrefix(string(content), "\ufeff")) {
		line = strings.TrimSuffix(strings.TrimSuffix(strings.TrimLeft(line, " \t"), "\n"), "\r")
		if line == "" || line[0] == '#' {
			continue
		}
		name, value, isSet := strings.Cut(line, "=")
		if !isSet {
			value, isSet = lookUp(name)
		}
		if isSet {
			variables[name] = value
		}
	}
}

var errorLine = regexp.MustCompile(`^failed to read : line (\d+): `)

// reportVariables says what is wrong in a file of variables, without any of its text: in PASSWORD=a$b, even the name
// of the variable b is a part of the password.
func (r *reader) reportVariables(at translate.Position, content string, err error) {
	lineOf := func(texts ...string) translate.Position {
		for _, text := range texts {
			if i := strings.Index(content, text); i >= 0 {
				return translate.Position{File: at.File, Line: 1 + strings.Count(content[:i], "\n")}
			}
		}
		return at
	}
	unset := r.log.takeUnset()
	for _, name := range unset[:min(len(unset), 10)] {
		r.warn(lineOf("${"+name+"}", "$"+name),
			"a value names a variable that is not set, and so loses that part; "+
				"if the $ is meant, put the value in single quotes")
	}
	if err == nil {
		return
	}
	if missing, ok := errors.AsType[*template.MissingRequiredError](err); ok {
		r.refuse(lineOf("${"+missing.Variable),
			"a value needs a variable that is not set: set it, or put the value in single quotes")
		return
	}
	if invalid, ok := errors.AsType[*template.InvalidTemplateError](err); ok {
		r.refuse(lineOf(invalid.Template), "a value has a ${ that begins no variable: put the value in single quotes")
		return
	}
	if m := errorLine.FindStringSubmatch(err.Error()); m != nil {
		at.Line, _ = strconv.Atoi(m[1])
	}
	if strings.Contains(err.Error(), "unterminated quoted value") {
		r.refuse(translate.Position{File: at.File}, "a value lacks its closing quote")
		return
	}
	r.refuse(at, "a line must be NAME=VALUE or a comment, with only letters, digits, _, . and - in NAME")
}
