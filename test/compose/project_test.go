package compose

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The results of a project.
const (
	converted = "converts"
	refused   = "refused"
	differs   = "DIFFERS"
	failed    = "FAILED"
)

// These are files in a project's directory.
const (
	mainFile   = "compose.yaml"
	secondFile = "compose.as.yaml"
	flagsFile  = "flags"
)

// private is in the stand-ins for values that asctl must not print.
const private = "not-for-print"

// project is a copy of a Compose file, with stand-ins for all that it refers to.
type project struct {
	*testing.T // of the current step
	world      *world
	name       string
	source     string
	directory  string
	model      model

	files    []string          // flags for Compose and asctl
	flags    []string          // only for asctl
	remedies []string          // the kinds of remedy that asctl has asked for
	volumes  map[string]string // the names that --volume has given to bound directories

	result      string
	output      string // of asctl
	differences []difference
}

func (w *world) newProject(file string) *project {
	name := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	return &project{
		world: w, name: name, source: file, directory: filepath.Join(w.TempDir(), name),
		files: []string{"-f", mainFile}, volumes: map[string]string{},
	}
}

func (p *project) must(err error) {
	p.Helper()
	if err != nil {
		p.Fatal(err)
	}
}

func (p *project) path(name string) string { return below(p.directory, name) }

func exists(name string) bool {
	_, err := os.Stat(name)
	return !errors.Is(err, fs.ErrNotExist)
}

// provide writes a file of the project, unless it exists or is outside the project's directory.
func (p *project) provide(name, content string, mode fs.FileMode) {
	name = p.path(name)
	if exists(name) || !strings.HasPrefix(name, p.directory+"/") {
		return
	}
	p.must(os.MkdirAll(filepath.Dir(name), 0o755))
	p.must(os.WriteFile(name, []byte(content), mode))
	p.must(os.Chmod(name, mode))
}

func (p *project) compose(args ...string) (string, error) {
	out, _, err := p.world.run(p.directory, "docker", slices.Concat([]string{"compose"}, p.files, args)...)
	return out, err
}

// prepare fills the project's directory, and reads the model.
func (p *project) prepare() {
	if own := strings.TrimSuffix(p.source, filepath.Ext(p.source)); exists(own) {
		p.must(os.CopyFS(p.directory, os.DirFS(own)))
	}
	text, err := os.ReadFile(p.source)
	p.must(err)
	p.provide(mainFile, string(text), 0o644)
	p.provide(".env", variablesFor(string(text)), 0o600)
	if exists(p.path(secondFile)) {
		p.files = append(p.files, "-f", secondFile)
	}
	flags, _ := os.ReadFile(p.path(flagsFile)) // it is optional
	p.flags = strings.Fields(string(flags))

	if err := p.load("--profile", "*"); err != nil {
		p.Logf("Docker Compose refuses the file: %v", err)
		p.wantRefusal()
		return
	}
	if env, _ := os.ReadFile(p.path(".env")); !strings.Contains(string(env), "COMPOSE_PROFILES=") {
		for _, profile := range p.productionProfiles() {
			p.files = append(p.files, "--profile", profile)
		}
	}
	p.must(p.load())
	p.provideBoundFiles()
}

var (
	comment = regexp.MustCompile(`(?m)^\s*#.*$`)
	// variable matches $$, or a variable and the character that may start its default.
	variable       = regexp.MustCompile(`\$\$|\$\{?([A-Za-z_]\w*):?(-?)`)
	missingEnvFile = regexp.MustCompile(`env file (\S+) not found`)
)

// variablesFor returns a .env with a value for each variable that lacks a default. No two values are alike.
func variablesFor(text string) string {
	lines := map[string]string{}
	for _, match := range variable.FindAllStringSubmatch(comment.ReplaceAllString(text, ""), -1) {
		name := match[1]
		if name != "" && match[2] == "" && lines[name] == "" {
			lines[name] = fmt.Sprintf("%s='%s'\n", name, valueOf(name, len(lines)))
		}
	}
	return strings.Join(slices.Sorted(maps.Values(lines)), "") + envFile(".env")
}

func valueOf(variable string, number int) string {
	switch {
	case strings.Contains(variable, "PORT"):
		return fmt.Sprint(8100 + number)
	case strings.Contains(variable, "EXTERNAL"):
		return "false"
	case strings.HasSuffix(variable, "_IP"):
		return "127.0.0.1"
	case strings.Contains(variable, "PASSWORD"):
		return fmt.Sprintf(`%s $HOME "é" #%d`, private, number)
	}
	return fmt.Sprintf("value%d", number)
}

func envFile(name string) string {
	return fmt.Sprintf("FILE=%s\nFILE_EMPTY=\nFILE_LINES=\"%s\\n second\" # comment\n", filepath.Base(name), private)
}

// load reads the model, and provides the env_files that Compose asks for.
func (p *project) load(flags ...string) error {
	for { // ends, because each turn creates one of the files
		out, err := p.compose(append(flags, "config", "--format", "json")...)
		if err == nil {
			p.model = model{}
			return json.Unmarshal([]byte(out), &p.model)
		}
		missing := missingEnvFile.FindStringSubmatch(err.Error())
		if missing == nil || exists(p.path(missing[1])) {
			return err
		}
		p.provide(missing[1], envFile(missing[1]), 0o600)
		if !exists(p.path(missing[1])) {
			return err
		}
	}
}

// productionProfiles returns all profiles but those with a service that mounts the project's sources.
func (p *project) productionProfiles() []string {
	var all, development []string
	for _, s := range p.model.Services {
		all = append(all, s.Profiles...)
		if slices.ContainsFunc(s.Volumes, func(v volume) bool { return v.Source == p.directory }) {
			development = append(development, s.Profiles...)
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(name string) bool { return slices.Contains(development, name) })
}

// provideBoundFiles creates what a repository would have: files, and directories of settings or scripts. Other
// directories are taken for data, and stay missing.
func (p *project) provideBoundFiles() {
	for _, r := range p.model.Secrets {
		p.provide(r.File, private+" "+r.Name+"\n", 0o644)
	}
	for _, r := range p.model.Configs {
		p.provide(r.File, "config "+r.Name+"\n", 0o644)
	}
	for _, s := range p.model.Services {
		for _, v := range s.Volumes {
			isRun := strings.Contains(strings.Join(s.Healthcheck.Test, " "), v.Target+"/")
			isSettings := strings.HasPrefix(v.Target, "/etc/") || strings.HasSuffix(v.Target, ".d")
			content := "stand-in for " + filepath.Base(v.Source) + ", with $HOME and ${AS_TOKEN}\n"
			switch {
			case v.Type != "bind" || exists(v.Source):
			case filepath.Ext(v.Source) == ".sh":
				p.provide(v.Source, content, 0o755)
			case filepath.Ext(v.Source) != "":
				p.provide(v.Source, content, 0o644)
			case isRun || isSettings:
				p.provide(v.Source+"/run.sh", content, 0o755)
				p.provide(v.Source+"/more/.settings", content, 0o640)
			}
		}
	}
}

// override adds a file with these keys for each service, and returns its flags.
func (p *project) override(name string, services map[string]map[string]any) []string {
	if len(services) == 0 {
		return nil
	}
	text, err := json.Marshal(map[string]any{"services": services})
	p.must(err)
	p.provide(name, string(text), 0o644)
	return []string{"-f", name}
}
