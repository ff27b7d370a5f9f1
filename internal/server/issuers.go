package server

import (
	"errors"
	"fmt"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/providers/configfile"
	"github.com/asctl/as/internal/rpc/oidc"
)

// checkIssuers returns a mistake in the settings of OpenID Connect issuers.
func (c *Config) checkIssuers() error {
	if len(c.Issuers) > 0 && !c.AuthEnabled {
		return errors.New("auth.enabled must be true")
	}
	_, err := oidc.New(c.Issuers)
	return err
}

// ReadIssuers reads the list at auth.oidc in the configuration file. Relative paths start at the directory.
func (c *Config) ReadIssuers(node *yaml.Node, directory string) error {
	r := &configfile.Reader{Directory: directory}
	if node.Kind != yaml.SequenceNode {
		r.Errorf(node, "auth.oidc", "must be a list of issuers")
		return r.Err()
	}
	c.Issuers = make([]oidc.Issuer, len(node.Content))
	for i, item := range node.Content {
		place := fmt.Sprintf("auth.oidc[%d]", i)
		values := r.Mapping(item, place)
		grants := values["grants"]
		delete(values, "grants")
		r.Struct(values, place, &c.Issuers[i])
		for n, grant := range grants.Content {
			var g oidc.Grant
			place := fmt.Sprintf("%s.grants[%d]", place, n)
			r.Struct(r.Mapping(grant, place), place, &g)
			c.Issuers[i].Grants = append(c.Issuers[i].Grants, g)
		}
	}
	return r.Err()
}
