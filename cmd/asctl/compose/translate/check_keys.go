package translate

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/asctl/as/cmd/asctl/manifest"
)

// keysByPath has the rows of Keys by the full path of each key, such as services.deploy.replicas.
var keysByPath = sync.OnceValue(func() map[string]Key {
	rows := map[string]Key{}
	for _, section := range Keys {
		for _, row := range section.Keys {
			for name := range strings.FieldsSeq(row.Names) {
				rows[section.Prefix+name] = row
			}
		}
	}
	return rows
})

// namedByUser are the keys whose own keys are names that the user chooses.
var namedByUser = []string{"services.depends_on", "services.networks", "services.ulimits"}

// opaque are the translated keys whose own keys are data.
var opaque = []string{
	"services.build", "services.environment", "services.extra_hosts", "services.x-as",
	"services.post_start.environment", "services.pre_stop.environment",
}

// keyWalk holds the keys of one service or declaration against the table.
type keyWalk struct {
	t *translator
	// prefix is that of the table's section. subject is what messages begin with, and may be empty.
	prefix, subject string
	origin          *Origin
}

func (s *service) checkKeys() {
	keys := maps.Clone(s.model())
	if s.Builder != "" {
		delete(keys, "platform") // the build heeds it
	}
	keyWalk{s.t, "services.", s.Name, s.origin}.mapping(keys, "", nil)
	for _, network := range sortedKeys(s.compose.Networks) {
		s.t.checkDeclarationKeys("networks", network)
	}
}

// checkDeclarationKeys checks a volume, network, config or secret that an active service uses.
func (t *translator) checkDeclarationKeys(section, name string) {
	origin := t.Origin.Find(section, name)
	if origin == nil {
		origin = t.Origin
	}
	subject := strings.TrimSuffix(section, "s") + " " + name
	keyWalk{t, section + ".", subject, origin}.mapping(below(t.Model, section, name), "", nil)
}

func (t *translator) checkProjectKeys() {
	w := keyWalk{t: t, origin: t.Origin}
	for _, key := range sortedKeys(t.Model) {
		if key == "x-as" {
			t.refuse(t.Origin.Position(key), "x-as belongs in a service: move it to services.NAME")
		} else if row, isKnown := keysByPath()[key]; !isKnown || row.Effect != Translated {
			w.key(key, t.Model[key], at(key))
		}
	}
}

// mapping checks the keys of a mapping. parent is its path in the table, with a final dot, and place that in the file.
func (w keyWalk) mapping(m map[string]any, parent string, place []string) {
	for _, key := range sortedKeys(m) {
		w.key(parent+key, m[key], append(slices.Clone(place), key))
	}
}

func (w keyWalk) key(name string, value any, place []string) {
	row, isKnown := keysByPath()[w.prefix+name]
	position := w.origin.Position(place...)
	last := place[len(place)-1]
	switch {
	case !isKnown && strings.HasPrefix(last, "x-"):
		if isMisplacedExtension(last, value) {
			w.t.warn(position, w.subject, name+" is ignored: AS reads only x-as, directly in a service")
		}
	case isEmpty(value) || slices.Contains(strings.Fields(row.Harmless), fmt.Sprint(value)):
	case !isKnown:
		w.t.warn(position, w.subject, name+" is ignored: AS does not know it")
	case row.Effect == Ignored:
		w.t.warn(position, w.subject, name+" is ignored: "+row.Text)
	case row.Effect == Refused && w.subject == "":
		w.t.refuse(position, "%s is not possible: %s", name, row.Text)
	case row.Effect == Refused:
		w.t.refuse(position, "%s: %s is not possible: %s", w.subject, name, row.Text)
	case row.Effect == Translated && !slices.Contains(opaque, w.prefix+name):
		w.inside(name, value, place)
	}
}

// inside checks the keys below a translated key.
func (w keyWalk) inside(name string, value any, place []string) {
	m, _ := value.(map[string]any)
	if slices.Contains(namedByUser, w.prefix+name) {
		for _, key := range sortedKeys(m) {
			inner := append(slices.Clone(place), key)
			if w.origin.Find(inner...) != nil { // compose-go adds entries for links
				w.mapping(below(m, key), name+".", inner)
			}
		}
		return
	}
	w.mapping(m, name+".", place)
	items, _ := value.([]any)
	for _, item := range items {
		entry, _ := item.(map[string]any)
		w.mapping(entry, name+".", append(slices.Clone(place), itemKey(name, entry)))
	}
}

// itemKey returns what identifies an item of a service's list in its long syntax, or "".
func itemKey(list string, item map[string]any) string {
	field := map[string]string{"volumes": "target", "ports": "target", "configs": "source", "secrets": "source"}[list]
	if item[field] == nil {
		return ""
	}
	return fmt.Sprint(item[field])
}

// isMisplacedExtension reports whether an extension is probably meant for AS, but misspelled or in the wrong place.
func isMisplacedExtension(key string, value any) bool {
	m, _ := value.(map[string]any)
	hasOwnKey := slices.ContainsFunc(extensionKeys, func(own string) bool { return m[own] != nil })
	isSimilar := manifest.Suggest(strings.ToLower(key), []string{"x-as"}) != ""
	isTypo := isSimilar && hasOwnKey
	return isTypo || strings.EqualFold(key, "x-as")
}

// isEmpty reports whether a value asks for nothing.
func isEmpty(value any) bool {
	switch v := value.(type) {
	case map[string]any:
		return len(v) == 0
	case []any:
		return len(v) == 0
	}
	return value == nil || value == "" || value == false
}
