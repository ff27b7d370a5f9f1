package server

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/providers/configfile"
	"github.com/asctl/as/internal/rpc/dialects"
	"github.com/asctl/as/internal/rpc/dialects/all"
	"github.com/asctl/as/internal/rpc/rest"
	"github.com/asctl/as/internal/trust/secret"
)

func dialectNames() []string { return []string{"aws", "ess", "huawei"} }

// ReadDialects reads the key "dialects" of the configuration file.
func (c *Config) ReadDialects(node *yaml.Node) error {
	var file struct {
		Enabled       []string          `yaml:"enabled"`
		Compute       string            `yaml:"compute"`
		Balancer      string            `yaml:"balancer"`
		AccessList    string            `yaml:"access-list"`
		Aliases       map[string]string `yaml:"aliases"`
		InstanceTypes map[string]struct {
			CPUMillis int64 `yaml:"cpu-millis"`
			MemoryMiB int64 `yaml:"memory-mib"`
		} `yaml:"instance-types"`
		KeepWithoutEffect []string `yaml:"keep-without-effect"`
		AcceptEncrypted   bool     `yaml:"accept-encrypted"`
	}
	r := &configfile.Reader{}
	r.Struct(r.Mapping(node, "dialects"), "dialects", &file)
	c.Dialects = dialects.Config{
		Enabled: file.Enabled, Compute: file.Compute, Balancer: file.Balancer, AccessList: file.AccessList,
		Aliases: file.Aliases, InstanceTypes: map[string]dialects.InstanceType{}, KeepWithoutEffect: file.KeepWithoutEffect,
	}
	if file.AcceptEncrypted {
		c.Dialects.KeepWithoutEffect = append(c.Dialects.KeepWithoutEffect, "Encrypted")
	}
	for name, size := range file.InstanceTypes {
		c.Dialects.InstanceTypes[name] = dialects.InstanceType{CPUMillis: size.CPUMillis, MemoryMiB: size.MemoryMiB}
	}
	return r.Err()
}

// DialectConfig returns the settings of the dialects with the providers that they leave open.
func (c *Config) DialectConfig() dialects.Config {
	d := c.Dialects
	d.Compute = c.Providers.Compute.choose(d.Compute, c.Dev, "sim")
	d.Balancer = c.Providers.Balancer.choose(d.Balancer, c.Dev, "edge")
	d.AccessList = c.Providers.AccessList.choose(d.AccessList, c.Dev, "files")
	return d
}

// choose returns the given provider, else that of --dev, else the only one, else "".
func (n Named[P]) choose(given string, dev bool, ofDev string) string {
	switch {
	case given != "":
		return given
	case dev && n[ofDev] != nil:
		return ofDev
	case len(n) == 1:
		return n.names()[0]
	}
	return ""
}

func (n Named[P]) names() []string { return slices.Sorted(maps.Keys(n)) }

var (
	cloudIDPattern = regexp.MustCompile(`^[[:graph:]]+$`)
	aliasPattern   = regexp.MustCompile(`^(?:([^/\s]+)/)?[^/\s]+$`)
)

func (c *Config) checkDialects(wrong func(format string, args ...any)) {
	d := c.Dialects
	for _, name := range d.Enabled {
		if !slices.Contains(dialectNames(), name) {
			wrong("dialects.enabled: %q must be one of %s", name, strings.Join(dialectNames(), ", "))
		}
	}
	for _, name := range d.KeepWithoutEffect {
		if keepable := dialects.Keepable(all.Dialects()...); !slices.Contains(keepable, name) {
			wrong("dialects.keep-without-effect: %q must be one of %s", name, strings.Join(keepable, ", "))
		}
	}
	if len(d.Enabled) > 0 && c.AuthEnabled && !c.Dev && c.MasterKey == (secret.Source{}) {
		wrong("dialects.enabled: with access control, requests are signed with access keys, which need master-key")
	}
	for _, p := range []struct {
		kind, name string
		configured []string
	}{
		{"compute", d.Compute, c.Providers.Compute.names()},
		{"balancer", d.Balancer, c.Providers.Balancer.names()},
		{"access-list", d.AccessList, c.Providers.AccessList.names()},
	} {
		if p.name != "" && !slices.Contains(p.configured, p.name) {
			wrong("dialects.%s: %q is not in providers.%[1]s, which has [%[3]s]", p.kind, p.name, strings.Join(p.configured, ", "))
		}
	}
	for id, alias := range d.Aliases {
		switch m := aliasPattern.FindStringSubmatch(alias); {
		case !cloudIDPattern.MatchString(id):
			wrong("dialects.aliases: the id %q must be printable ASCII without spaces", id)
		case m == nil:
			wrong("dialects.aliases.%s: %q must be NAME or PROVIDER/NAME", id, alias)
		case m[1] != "" && c.Providers.Balancer[m[1]] == nil && c.Providers.AccessList[m[1]] == nil:
			wrong("dialects.aliases.%s: %q is neither in providers.balancer nor in providers.access-list", id, m[1])
		}
	}
	for name, size := range d.InstanceTypes {
		if !cloudIDPattern.MatchString(name) {
			wrong("dialects.instance-types: the name %q must be printable ASCII without spaces", name)
		}
		for key, value := range map[string]int64{"cpu-millis": size.CPUMillis, "memory-mib": size.MemoryMiB} {
			if value < 1 || value > math.MaxInt32 {
				wrong("dialects.instance-types.%s.%s: must be from 1 to %d, not %d", name, key, math.MaxInt32, value)
			}
		}
	}
}

// dialectHandler returns the handler of the enabled dialects, or nil if there are none.
func (n *Node) dialectHandler() rest.Claimant {
	if len(n.config.Dialects.Enabled) == 0 {
		return nil
	}
	config := n.config.DialectConfig()
	unused := func(provider string) (field string, ignored bool) {
		return n.platform.UnusedField(&autoscaling.Template{Provider: provider, InstanceTypes: []autoscaling.InstanceType{{Type: "any"}}})
	}
	config.RejectsTypes = func(provider string) bool {
		field, ignored := unused(provider)
		return field != "" && !ignored
	}
	config.IgnoresTypes = func(provider string) bool {
		field, ignored := unused(provider)
		return field != "" && ignored
	}
	return dialects.NewHandler(n.api, config, all.Dialects()...)
}
