package v1

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/trust/secret"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ProbeHost talks to the engine of a new host, and sets the host's store and capacity.
type ProbeHost func(ctx context.Context, h *autoscaling.Host, dryRun bool) error

// CreateHost logs in before the writer. A failure goes through the writer, too, so that a repeated request gets its
// first response.
func (s hostService) CreateHost(ctx context.Context, req *pb.CreateHostRequest) (*pb.Host, error) {
	if s.probe == nil {
		return nil, autoscaling.Errorf(autoscaling.WrongState, "no provider takes added hosts")
	}
	h, err := newHost(req)
	if err != nil {
		return nil, err
	}
	v, err := s.server.View(ctx, pb.Consistency_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	request := control.CreateHostRequest{
		Caller: caller(ctx, req), Host: h, Replace: req.GetReplace(), AllowPublicAddress: req.GetAllowPublicAddress(),
	}
	refusal := control.CheckNewHost(v.Reader, request)
	if refusal == nil {
		refusal = s.probe(ctx, &request.Host, req.GetValidateOnly())
	}
	return changeHost(ctx, s.api, req, func(tx *fsm.Tx, asked control.CreateHostRequest) (*autoscaling.Host, error) {
		if refusal != nil {
			return nil, refusal
		}
		return s.operations.CreateHost(tx, asked)
	}, request)
}

// newHost returns the host of the request, with its address and key in canonical form.
func newHost(req *pb.CreateHostRequest) (autoscaling.Host, error) {
	m, login := req.GetHost(), req.GetHost().GetSsh()
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(login.GetHostKey()))
	if err != nil {
		return autoscaling.Host{}, autoscaling.FieldErrorf("ssh.host_key",
			"must be TYPE BASE64, as in the host's /etc/ssh/ssh_host_ed25519_key.pub")
	}
	added := autoscaling.AddedHost{
		Address: m.GetAddress(), SSHAddress: login.GetAddress(), User: login.GetUser(), HostKey: sshKeyText(key),
	}
	if address, err := netip.ParseAddr(added.Address); err == nil {
		added.Address = address.Unmap().String()
	} else if server, err := netip.ParseAddrPort(added.SSHAddress); err == nil && added.Address == "" {
		added.Address = server.Addr().Unmap().String()
	}
	return autoscaling.Host{
		Provider: segment(req.GetParent(), 1), ID: req.GetHostId(), Zone: m.GetZone(), Added: added,
		Settings: new(hostSettings(m)),
	}, nil
}

func sshKeyText(key ssh.PublicKey) string {
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}

func (s hostService) DeleteHost(ctx context.Context, req *pb.DeleteHostRequest) (*pb.Host, error) {
	warnAll(ctx, drainWarnings(s.node.View().Reader, hostName(req.GetName()), s.node.Now()))
	return changeHost(ctx, s.api, req, s.operations.DeleteHost, hostRequest(ctx, req))
}

// EnsureHostSshKey seals the key before the writer, which never sees it.
func (s hostService) EnsureHostSshKey(ctx context.Context, req *pb.EnsureHostSshKeyRequest) (*pb.HostSshKey, error) {
	v, err := s.server.View(ctx, pb.Consistency_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	request := control.SetSSHKeyRequest{Read: *cmp.Or(v.Cluster().GetSSHKey(), &autoscaling.SSHKey{})}
	if request.Key, err = s.sealSSHKey(v.Reader, request.Read); err != nil {
		return nil, autoscaling.Errorf(autoscaling.DependencyMissing, "the leader cannot seal the SSH key for hosts: %s", err)
	}
	return change(ctx, s.api, req, s.operations.SetSSHKey, request, answer[*autoscaling.Cluster, *pb.HostSshKey]{
		of: func(_ *fsm.Tx, c *autoscaling.Cluster) (*pb.HostSshKey, error) {
			line := c.AuthorizedKeysLine()
			return &pb.HostSshKey{PublicKey: c.SSHKey.Public, AuthorizedKeysLine: line, Providers: s.takers}, nil
		},
	})
}

// NewSSHKey returns a new key, sealed as by EnsureHostSshKey.
func NewSSHKey(r fsm.Reader, keys *secret.Keyring, isShared func(keyID string) bool) (autoscaling.SSHKey, error) {
	return hostService{api: &api{keys: keys, isShared: isShared}}.sealSSHKey(r, autoscaling.SSHKey{})
}

// sealSSHKey seals the key with the current master key, which completes a rotation. It creates a key if there is none,
// or if its master key is lost and no host depends on it.
func (s hostService) sealSSHKey(r fsm.Reader, stored autoscaling.SSHKey) (autoscaling.SSHKey, error) {
	master, err := s.sharedKey()
	if err != nil {
		return stored, err
	}
	seed := make([]byte, ed25519.SeedSize)
	_, _ = rand.Read(seed) // never fails
	isInUse := stored.Public != "" && slices.ContainsFunc(slices.Collect(r.Hosts("")), (*autoscaling.Host).IsAdded)
	if opened, err := s.keys.Open(stored.Public, stored.KeyID, stored.Sealed); err == nil {
		seed = []byte(opened)
	} else if isInUse {
		return stored, fmt.Errorf("%w; put that key back, or remove all added hosts first", err)
	}
	public, _ := ssh.NewPublicKey(ed25519.NewKeyFromSeed(seed).Public()) // fails only for other types
	sealed, err := master.Seal(sshKeyText(public), seed)
	return autoscaling.SSHKey{Public: sshKeyText(public), Sealed: sealed.Box, KeyID: sealed.KeyID}, err
}
