// Package openstack rents servers from Nova. Nova creates their ports, and so deletes them too.
package openstack

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2"
	"github.com/gophercloud/gophercloud/v2/openstack/config/clouds"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/trust/secret"
)

// Settings are the keys of a provider of type "openstack". The instances are servers of one project, in one region.
//
//	cloud: {type: openstack, cloud: openstack, clouds-file: clouds.yaml, network: private}
type Settings struct {
	// The name of the cloud in clouds-file.
	Cloud string `json:"cloud"`
	// A clouds.yaml with a password or an application credential, with mode 0600 or 0640.
	CloudsFile string `json:"-" yaml:"clouds-file,path"`
	// Name or id of the network, unless a group's zone has one. Default: Nova chooses.
	Network string `json:"network,omitempty"`
	// Names or ids of the servers' security groups. Default: the project's default group.
	SecurityGroups []string `json:"security-groups,omitempty"`
	// The SSH key pair of the servers.
	KeyName string `json:"key-name,omitempty"`
	cloud.Common
}

// SetDefaults sets the defaults.
func (s *Settings) SetDefaults() { s.RequestsPerHour = 7200 }

// Validate implements providers.Settings.
func (s *Settings) Validate(int) []error {
	if s.Cloud == "" || s.CloudsFile == "" {
		return append(s.Check(), fmt.Errorf("cloud: %q must be a cloud in clouds-file %q", s.Cloud, s.CloudsFile))
	}
	return s.Check()
}

// Open implements providers.Settings.
func (s *Settings) Open(d providers.Dependencies) (_ providers.Compute, err error) {
	base := http.DefaultTransport.(*http.Transport).Clone()
	if _, _, base.TLSClientConfig, err = s.readCloud(); err != nil {
		return nil, fmt.Errorf("clouds-file: %w", err)
	}
	return cloud.Open(s.Common, d, base, func(client *http.Client) (cloud.Platform, error) {
		return &platform{settings: *s, client: client}, nil
	})
}

func (s *Settings) readCloud() (auth gophercloud.AuthOptions, at gophercloud.EndpointOpts, c *tls.Config, err error) {
	text, err := secret.Source{File: s.CloudsFile}.Read()
	if err != nil {
		return auth, at, c, err
	}
	defaults := fmt.Sprintf("clouds: {%q: {auth: {}}}", s.Cloud) // Parse panics without auth
	auth, at, c, err = clouds.Parse(clouds.WithCloudName(s.Cloud), clouds.WithRegion(""), clouds.WithEndpointType(""),
		clouds.WithCloudsYAML(strings.NewReader(text)), clouds.WithSecureYAML(strings.NewReader(defaults)))
	switch {
	case err == nil && slices.Contains([]string{auth.IdentityEndpoint, at.Region}, ""):
		err = fmt.Errorf("cloud %q needs auth.auth_url and region_name", s.Cloud)
	case err == nil:
		_, err = auth.ToTokenV3CreateMap(nil)
	case text == "", strings.HasPrefix(err.Error(), "yaml:"): // it may quote a password
		err = fmt.Errorf("%snot a valid clouds.yaml in UTF-8", regexp.MustCompile(`line \d+: `).FindString(err.Error()))
	}
	return auth, at, c, err
}
