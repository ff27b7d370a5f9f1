package setup

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/mail"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/configfile"
)

// ACME is the authority from which the pool "web" gets certificates. The zero value is none.
type ACME struct {
	Email     string `yaml:"email,omitempty"`
	Directory string `yaml:"directory,omitempty"`
	// CA has the certificates that the directory's server is verified with, as PEM.
	CA string `yaml:"ca,omitempty"`
}

// over returns the settings that are given, and the saved ones for the others.
func (a ACME) over(saved ACME) ACME {
	if a.Directory != "" && a.Directory != saved.Directory {
		saved.CA = ""
	}
	return ACME{cmp.Or(a.Email, saved.Email), cmp.Or(a.Directory, saved.Directory), cmp.Or(a.CA, saved.CA)}
}

var exampleDomain = regexp.MustCompile(`(?i)[@.]example(\.(com|net|org))?$`)

func (a ACME) check() error {
	if a == (ACME{}) {
		return nil
	}
	if parsed, err := mail.ParseAddress(a.Email); err != nil || parsed.Address != a.Email {
		return fmt.Errorf("--acme-email must be an email address, not %q", a.Email)
	}
	if a.Directory == "" && exampleDomain.MatchString(a.Email) {
		return fmt.Errorf("--acme-email: Let's Encrypt rejects %s: give an address of your own", a.Email)
	}
	return nil
}

// mapping is a part of a node's file. The user's scalars stay *yaml.Node, so that they keep their spelling.
type mapping = map[string]any

// merge adds the keys of another mapping, which win.
func merge(into, from mapping) {
	for key, value := range from {
		present, _ := into[key].(mapping)
		if added, ok := value.(mapping); ok && present != nil {
			merge(present, added)
		} else {
			into[key] = value
		}
	}
}

// reservedKeys are those on which "cluster up" relies.
var reservedKeys = []string{
	"dev", "node-id", "cluster-name", "data-dir", "initial-cluster", "join", "master-key", "grpc-addr", "raft-addr",
	"advertise-grpc-addr", "advertise-raft-addr", "tls-cert-file", "tls-key-file", "tls-ca-file",
	"backup-repository", "backup-credentials", "backup-password", "backup-options",
}

const addressVariable = "${NODE_ADDRESS}"

// settingsReader reads the user's own settings for one node.
type settingsReader struct {
	dir     directory
	address netip.Addr
	// files receives the files that the settings name.
	files map[string][]byte
	errs  []error
}

func (r *settingsReader) read() (mapping, error) {
	text, err := r.dir.read(settingsFile)
	var document yaml.Node
	// Decoding into a mapping finds repeated keys, and aliases without end.
	err = cmp.Or(err, yaml.Unmarshal(text, new(mapping)), yaml.Unmarshal(text, &document), configfile.CheckOneDocument(text))
	if err != nil || len(document.Content) == 0 {
		return nil, configfile.NameInvisible(err, text)
	}
	settings, _ := r.convert("", document.Content[0]).(mapping)
	for _, section := range []string{"audit", "backup", "tls"} { // asserver reads both spellings
		if keys, ok := settings[section].(mapping); ok {
			delete(settings, section)
			for key, value := range keys {
				settings[section+"-"+key] = value
			}
		}
	}
	for _, key := range reservedKeys {
		if settings[key] != nil {
			return nil, fmt.Errorf(`remove the key %s, which "cluster up" sets`, key)
		}
	}
	return settings, errors.Join(r.errs...)
}

// convert returns the value at a path, whose keys are joined by hyphens. It resolves aliases, and leaves out nulls.
func (r *settingsReader) convert(path string, n *yaml.Node) any {
	switch n.Kind {
	case yaml.AliasNode:
		return r.convert(path, n.Alias)
	case yaml.SequenceNode:
		items := []any{}
		for _, item := range n.Content {
			items = append(items, r.convert(path, item))
		}
		return items
	case yaml.MappingNode:
		var nodes map[string]yaml.Node
		r.errs = append(r.errs, n.Decode(&nodes))
		values := mapping{}
		for _, key := range slices.Sorted(maps.Keys(nodes)) {
			if node := nodes[key]; node.ShortTag() != "!!null" {
				values[key] = r.convert(path+"-"+key, &node)
			}
		}
		return values
	}
	value, err := r.scalar(path, n.Value)
	if err != nil {
		r.errs = append(r.errs, fmt.Errorf("line %d: %w", n.Line, err))
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Tag: n.Tag, Style: n.Style, Value: value}
}

func (r *settingsReader) scalar(path, value string) (string, error) {
	if strings.Contains(value, addressVariable) && !autoscaling.IsPrivateAddress(r.address) {
		return "", fmt.Errorf("%s is a node's private address, and %s is public", addressVariable, r.address)
	}
	value = strings.NewReplacer(addressVariable+":", endpoint(r.address, ""), addressVariable, r.address.String()).Replace(value)
	namesCommands := strings.HasPrefix(path, "-providers-compute-") && strings.HasSuffix(path, "-commands")
	namesInput := namesCommands || strings.HasSuffix(path, "-file") && path != "-audit-file"
	if !namesInput || value == "" || filepath.IsAbs(value) {
		return value, nil
	}
	content, err := os.ReadFile(r.dir.path(value))
	if authorityKey, _ := r.dir.read(authorityKeyFile); authorityKey != nil && bytes.Contains(content, authorityKey) {
		return "", fmt.Errorf("%s has the key of the cluster's authority, which goes to no host", value)
	}
	name := "own-" + url.QueryEscape(filepath.Clean(value))
	r.files[name] = content
	return name, err
}
