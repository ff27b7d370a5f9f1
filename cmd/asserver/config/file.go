package config

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/providers/configfile"
	"github.com/asctl/as/internal/trust/secret"
)

// readFile reads the configuration file.
func (c *Config) readFile(flags *pflag.FlagSet) error {
	text, err := os.ReadFile(c.File)
	if err != nil {
		return err
	}
	if err := c.readKeys(text, flags); err != nil {
		return fmt.Errorf("%s: %w", c.File, configfile.NameInvisible(err, text))
	}
	return nil
}

// readKeys sets the providers, the dialects, and every flag that is not set yet, from the text of the configuration file.
func (c *Config) readKeys(text []byte, flags *pflag.FlagSet) error {
	directory, err := filepath.Abs(filepath.Dir(c.File))
	if err != nil {
		return err
	}
	var values map[string]yaml.Node
	if err := yaml.Unmarshal(text, &values); err != nil {
		return err
	}
	c.unread = configfile.CheckOneDocument(text)
	var errs []error
	for _, key := range slices.Sorted(maps.Keys(values)) {
		node := values[key]
		if key == "providers" {
			c.providers = &node
			errs = append(errs, c.Server.Providers.Read(&node, directory))
			continue
		}
		if key == "dialects" {
			c.dialects = &node
			errs = append(errs, c.Server.ReadDialects(&node))
			continue
		}
		if key == "auth" {
			errs = append(errs, c.readIssuers(&node, directory))
		}
		if slices.Contains(sections, key) {
			errs = append(errs, setSection(flags, key, &node, directory))
			continue
		}
		if err := setFlag(flags, key, &node, directory); err != nil {
			errs = append(errs, fmt.Errorf("line %d: %s: %w", node.Line, key, err))
		}
	}
	return errors.Join(errs...)
}

// readIssuers reads the list oidc of the key auth, and removes it there: all other keys have a flag.
func (c *Config) readIssuers(auth *yaml.Node, directory string) error {
	for i := 0; i+1 < len(auth.Content); i += 2 {
		if auth.Content[i].Value == "oidc" {
			issuers := auth.Content[i+1]
			auth.Content = slices.Delete(auth.Content, i, i+2)
			return c.Server.ReadIssuers(issuers, directory)
		}
	}
	return nil
}

// sections are the keys whose values are mappings.
var sections = []string{"audit", "auth", "backup", "limits", "tls"}

// secretSources are the keys whose values say where a secret is.
var secretSources = []string{"backup-credentials", "backup-password", "cluster-secret", "master-key"}

// setSection sets the flags of a mapping: interval in backup is the key backup-interval.
func setSection(flags *pflag.FlagSet, section string, node *yaml.Node, directory string) error {
	if node.Kind != yaml.MappingNode {
		return fmt.Errorf("line %d: %s: must be a mapping", node.Line, section)
	}
	var errs []error
	for i := 0; i+1 < len(node.Content); i += 2 {
		key := node.Content[i]
		if err := setFlag(flags, section+"-"+key.Value, node.Content[i+1], directory); err != nil {
			errs = append(errs, fmt.Errorf("line %d: %s.%s: %w", key.Line, section, key.Value, err))
		}
	}
	return errors.Join(errs...)
}

// setFlag sets the flag of a key, unless a flag or a variable of the environment has set it.
func setFlag(flags *pflag.FlagSet, key string, node *yaml.Node, directory string) error {
	f := flags.Lookup(key)
	if f == nil || OnlyFlag(key) {
		return unknownKey(flags, key)
	}
	var value string
	if slices.Contains(secretSources, key) {
		secret, err := readSecretSource(node, directory)
		if err != nil {
			return err
		}
		value = secret.String()
	} else if err := node.Decode(&value); err != nil {
		return errors.New("must be a single value")
	}
	isPath := key == "data-dir" || key == "backup-directory" || key == "audit-file" || strings.HasPrefix(key, "tls-") && strings.HasSuffix(key, "-file")
	if isPath && value != "" && !filepath.IsAbs(value) {
		value = filepath.Join(directory, value)
	}
	if node.Tag == "!!null" || f.Changed {
		return nil
	}
	return set(f, value)
}

// unknownKey returns the error for a key, with the valid one that differs only in style: node_id or nodeId for node-id.
func unknownKey(flags *pflag.FlagSet, key string) error {
	letters := strings.NewReplacer("-", "", "_", "", ".", "", " ", "").Replace
	keys := append([]string{"providers", "dialects"}, sections...)
	flags.VisitAll(func(f *pflag.Flag) { keys = append(keys, f.Name) })
	for _, valid := range keys {
		if !OnlyFlag(valid) && strings.EqualFold(letters(valid), letters(key)) {
			if section, _, _ := strings.Cut(key, "-"); slices.Contains(sections, section) && key != section {
				valid = strings.TrimPrefix(valid, section+"-")
			}
			return fmt.Errorf("unknown key: did you mean %s?", valid)
		}
	}
	return errors.New("unknown key; see asserver --help")
}

// readSecretSource reads {file: PATH} or {env: NAME}. Its errors do not quote the value, which may be a secret.
func readSecretSource(node *yaml.Node, directory string) (source secret.Source, err error) {
	var place map[string]string
	if node.Decode(&place) != nil || len(place) != 1 || place["file"]+place["env"] == "" {
		return source, errors.New("must be {file: PATH} or {env: NAME}")
	}
	source = secret.Source{File: place["file"], Env: place["env"]}
	source.Resolve(directory)
	return source, nil
}
