package load

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/asctl/as/cmd/asctl/compose/translate"
)

// scope is what the meaning of a file depends on.
type scope struct {
	// directory is that of its relative paths.
	directory string
	variables types.Mapping
	// including has the files that lead to it by include.
	including []string
	// depth is the nesting of the value that is being read.
	depth int
}

// scan returns the origins of a parsed file, with those of the files that it includes and extends. It visits every
// file that compose-go will read, and before compose-go does, so that the limits hold for all of them.
func (r *reader) scan(path string, s scope) *translate.Origin {
	all := &translate.Origin{}
	s.including = append(slices.Clone(s.including), path)
	for _, d := range r.documents[path] {
		if !r.spend(d.at(d.root), cost{documents: 1}) {
			break
		}
		own := r.index(d.root, d.at(d.root), d, s, "")
		r.checkNames(own)
		tree := &translate.Origin{}
		for _, entry := range items(own.Find("include")) {
			merge(tree, r.include(entry, s))
		}
		merge(tree, own)
		r.extendAll(path, tree.Find("services"), s)
		r.extendAll(path, tree.Find("jobs"), s)
		merge(all, tree)
		r.spend(d.at(d.root), r.mergeCost())
	}
	return all
}

// checkNames refuses a variable in the name of a declaration, which compose-go reports without a remedy.
func (r *reader) checkNames(document *translate.Origin) {
	for _, section := range []string{"services", "volumes", "networks", "configs", "secrets"} {
		if document.Find(section) == nil {
			continue
		}
		for _, name := range sortedKeys(document.Below[section].Below) {
			if strings.Contains(name, "$") {
				r.refuse(document.Position(section, name),
					"Compose expands no variable in a key: write a fixed name in the place of %.80s", name)
			}
		}
	}
}

// items returns the items of a list, or a scalar as a list of one. o may be nil.
func items(o *translate.Origin) (list []*translate.Origin) {
	if o != nil && o.Below == nil && o.Value != "" {
		return []*translate.Origin{o}
	}
	for o.Find(strconv.Itoa(len(list))) != nil {
		list = append(list, o.Find(strconv.Itoa(len(list))))
	}
	return list
}

func (r *reader) include(entry *translate.Origin, outer scope) *translate.Origin {
	all := &translate.Origin{}
	names := items(entry.Find("path"))
	if entry.Below == nil {
		names = items(entry)
	}
	if len(names) == 0 {
		return all
	}
	s := outer
	s.directory = filepath.Dir(absolute(outer.directory, names[0].Value))
	if given := entry.Find("project_directory"); given != nil && given.Value != "" {
		s.directory = absolute(outer.directory, given.Value)
	}
	s.variables = r.includedVariables(entry, outer, s.directory)
	for _, name := range names {
		path := absolute(outer.directory, name.Value)
		if slices.Contains(outer.including, path) {
			r.stop(name.At, "include has a loop: %s includes this file, directly or through others", r.shown(path))
		}
		if r.open(name, path) {
			merge(all, r.scan(path, s))
		}
	}
	delete(all.Below, "name") // the including project keeps its own
	return all
}

// includedVariables returns the variables of an included project: those of the including one, and then its own.
func (r *reader) includedVariables(entry *translate.Origin, outer scope, directory string) types.Mapping {
	own := types.Mapping{}
	files := items(entry.Find("env_file"))
	for _, file := range files {
		r.readVariables(envFile{path: absolute(outer.directory, file.Value), namedAt: file.At}, own, outer.variables.Resolve)
	}
	if len(files) == 0 {
		file := envFile{path: filepath.Join(directory, ".env"), namedAt: entry.At, isOptional: true}
		r.readVariables(file, own, outer.variables.Resolve)
	}
	if r.spend(entry.At, cost{visits: len(outer.variables)}) {
		maps.Copy(own, outer.variables)
	}
	return own
}

var remote = regexp.MustCompile(`^([a-zA-Z][a-zA-Z0-9+.-]+://|git@|github\.com/)`)

// open parses a file that another one names, and reports whether it may be scanned.
func (r *reader) open(name *translate.Origin, path string) bool {
	if r.isStopped {
		return false
	}
	if remote.MatchString(name.Value) {
		r.refuse(name.At, "asctl reads no remote files: download this one, and name its path")
		return false
	}
	if _, isParsed := r.documents[path]; isParsed {
		return true
	}
	content, err := readRegular(path, MaxFileSize)
	if err != nil {
		r.refuse(name.At, "%s %v", r.redactValues(r.shown(path)), err)
		return false
	}
	r.parse(path, content)
	return r.spend(name.At, cost{bytes: len(content)})
}

// extender resolves extends for the services of one document.
type extender struct {
	*reader
	scope scope
	// bases has the services of the files that were extended, by path.
	bases map[string]*translate.Origin
}

func (r *reader) extendAll(path string, services *translate.Origin, s scope) {
	if services == nil {
		return
	}
	if len(services.Below) > maxServices {
		r.stop(services.At, "the project has more than %d services: split it", maxServices)
	}
	e := extender{reader: r, scope: s, bases: map[string]*translate.Origin{}}
	for _, name := range sortedKeys(services.Below) {
		e.extend(services, name, path, s.directory, nil)
	}
}

// extend lays a service over the one that it extends. chain has the services that lead to it.
func (e extender) extend(services *translate.Origin, name, path, directory string, chain []string) {
	service := services.Find(name)
	link := service.Find("extends")
	if link == nil || e.isStopped {
		return
	}
	self := name + " in " + e.shown(path)
	if slices.Contains(chain, self) || len(chain) > maxDepth {
		e.stop(link.At, "extends has a loop, or more than %d steps: %s", maxDepth,
			strings.Join(append(chain[max(0, len(chain)-4):], self), " extends "))
		return
	}
	baseName := link.Value
	if given := link.Find("service"); given != nil {
		baseName = given.Value
	}
	bases := services
	if file := link.Find("file"); file != nil && file.Value != "" {
		path = absolute(directory, file.Value)
		directory = filepath.Dir(path)
		if !e.open(file, path) {
			return
		}
		bases = e.servicesOf(path)
	}
	e.extend(bases, baseName, path, directory, append(slices.Clone(chain), self))
	base := bases.Find(baseName)
	if base == nil {
		e.refuse(link.At, "%s extends %.80q, which is no service of %s", name, e.redactValues(baseName), e.shown(path))
		return
	}
	if !e.spend(link.At, costOf("", base)) {
		return
	}
	extended := &translate.Origin{At: service.At}
	merge(extended, base)
	merge(extended, service)
	delete(extended.Below, "extends")
	services.Below[name] = extended
}

// servicesOf returns the services of an extended file, or nil.
func (e extender) servicesOf(path string) *translate.Origin {
	if services, isKnown := e.bases[path]; isKnown {
		return services
	}
	tree := &translate.Origin{}
	for _, d := range e.documents[path] {
		e.spend(d.at(d.root), cost{documents: 1})
		merge(tree, e.index(d.root, d.at(d.root), d, e.scope, ""))
		e.spend(d.at(d.root), e.mergeCost())
	}
	e.bases[path] = tree.Find("services")
	return e.bases[path]
}

func absolute(directory, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(directory, path)
}

// shown returns a path as messages have it: relative to the working directory, if it lies below that.
func (r *reader) shown(path string) string {
	if relative, isBelow := strings.CutPrefix(path, r.current+string(os.PathSeparator)); isBelow {
		return filepath.ToSlash(relative)
	}
	return path
}
