// Package proxmox runs instances as virtual machines of Proxmox VE, which it clones from templates. It changes only
// machines whose description proves that it has created them.
package proxmox

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
	"github.com/asctl/as/internal/trust/secret"
)

// Settings are the keys of a provider of type "proxmox". The instances are virtual machines of Proxmox VE.
//
//	pve: {type: proxmox, urls: ["https://pve1:8006"], token: {file: pve.token}, address-pool: 10.0.5.0/24, gateway: 10.0.0.1/16}
type Settings struct {
	// The nodes of one Proxmox cluster, as `https://HOST:8006`. If one does not respond, the next is used.
	URLs []string `json:"urls"`
	// An API token, as `USER@REALM!NAME=SECRET`.
	Token secret.Source `json:"-" yaml:"token"`
	// The `ca-file` is a copy of `/etc/pve/pve-root-ca.pem`, unless the nodes have public certificates.
	TLS secret.ClientFiles `json:"-" yaml:"tls"`
	// The resource pool of new machines.
	Pool string `json:"pool"`
	// The storage for the ISO images that hold the machines' user data.
	SeedStorage string `json:"seed-storage"`
	// The ids of new machines, as `FIRST-LAST`. The range must have at least 10,000.
	VMIDs string `json:"vmids"`
	// The IPv4 addresses of new machines. Nothing else may use them.
	AddressPool netip.Prefix `json:"address-pool"`
	// The machines' router with the length of its network, such as `10.0.0.1/16`. That network contains the address pool.
	Gateway netip.Prefix `json:"gateway"`
	// The machines' name servers.
	DNS []string `json:"dns,omitempty"`
	// Whether a node needs as much free memory as a new machine has.
	CheckMemory bool `json:"check-memory"`
	cloud.Common
}

// Bounds of vmids. Ids are derived from instances, so launches would often collide in a narrow range.
const (
	lowestVMID  = 100
	highestVMID = 999_999_999
	fewestVMIDs = 10_000
)

var (
	urlSyntax  = regexp.MustCompile(`^(https://([\w.-]+|\[[\da-fA-F:]+\])|http://127\.0\.0\.1)(:\d+)?/?$`)
	poolSyntax = regexp.MustCompile(`^[\w.-]+(/[\w.-]+)*$`)
	nameSyntax = regexp.MustCompile(`^[A-Za-z0-9][\w.-]*$`) // of storages, bridges and templates
)

// SetDefaults sets the defaults.
func (s *Settings) SetDefaults() {
	s.Pool = "as"
	s.SeedStorage = "as-seeds"
	s.VMIDs = "100000-999999"
	s.CheckMemory = true
	s.RequestsPerHour = 72_000
}

// Validate implements providers.Settings.
func (s *Settings) Validate(int) []error {
	errs := s.Check()
	require := func(holds bool, format string, args ...any) {
		if !holds {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	require(len(s.URLs) > 0, "urls: required")
	for n, address := range s.URLs {
		require(urlSyntax.MatchString(address), "urls: number %d must be https://HOST:PORT, without a path", n+1)
	}
	err := s.Token.Validate()
	require(err == nil, "token: %w", err)
	require(poolSyntax.MatchString(s.Pool), "pool: %q must be the name of a resource pool", s.Pool)
	require(nameSyntax.MatchString(s.SeedStorage), "seed-storage: %q must be the name of a storage", s.SeedStorage)
	first, last := s.vmidRange()
	require(first >= lowestVMID && last <= highestVMID && last-first+1 >= fewestVMIDs,
		"vmids: %q must be FIRST-LAST, with at least %d ids from %d to %d", s.VMIDs, fewestVMIDs, lowestVMID, highestVMID)
	require(s.AddressPool.Addr().Is4() && s.AddressPool == s.AddressPool.Masked(),
		"address-pool: must be an IPv4 network with its first address, such as 10.0.5.0/24")
	isHost := s.Gateway != s.Gateway.Masked()
	require(isHost && s.Gateway.Bits() <= s.AddressPool.Bits() && s.Gateway.Contains(s.AddressPool.Addr()),
		"gateway: must be the router in a network that contains address-pool, such as 10.0.0.1/16")
	for _, server := range s.DNS {
		_, err := netip.ParseAddr(server)
		require(err == nil, "dns: %q must be an IP address", server)
	}
	return errs
}

// vmidRange returns 0 for a bound that is no number.
func (s *Settings) vmidRange() (first, last int) {
	from, to, _ := strings.Cut(s.VMIDs, "-")
	first, _ = strconv.Atoi(from)
	last, _ = strconv.Atoi(to)
	return first, last
}

// Open implements providers.Settings.
func (s *Settings) Open(d providers.Dependencies) (providers.Compute, error) {
	config, err := secret.ClientTLS(s.TLS)
	if err != nil {
		return nil, err
	}
	return s.OpenWith(d, &http.Transport{
		TLSClientConfig:     config,
		DialContext:         (&net.Dialer{Timeout: 3 * time.Second}).DialContext,
		MaxIdleConnsPerHost: 8,
		IdleConnTimeout:     2 * time.Second, // the server closes a connection after 5 s
	})
}

// OpenWith is Open with another transport.
func (s *Settings) OpenWith(d providers.Dependencies, base http.RoundTripper) (providers.Compute, error) {
	return cloud.Open(s.Common, d, base, func(c *http.Client) (cloud.Platform, error) {
		c.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		return newPlatform(s, d, &client{http: c, urls: s.URLs, token: s.Token}), nil
	})
}
