package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/providers/dockertest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/cluster/nodes"
)

const launchSSHGoal = "LAUNCH-SSH"

// tlsProvider takes the host's address and the directory of the certificates.
const tlsProvider = `{type: docker, hosts: {h1: {zone: tls, endpoint: "tcp://%[1]s:2376", address: %[1]s,
      tls: {ca-file: "%[2]s/ca.pem", cert-file: "%[2]s/admin.pem", key-file: "%[2]s/admin-key.pem"}}}}`

// measureLaunchSSH launches containers in turn on an added host and on one of the file, which is reached with mutual
// TLS. Like measureWakeContainer, it runs only if it is named.
func measureLaunchSSH(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[launchSSHGoal] {
		return nil
	}
	const tlsAddress = "198.19.1.2"
	dir, err := filepath.Abs(dir)
	issuer := nodes.Options{Dir: filepath.Join(dir, "engine"), Size: 1, Hosts: []nodes.Host{{IP: tlsAddress}}}
	if err := errors.Join(err, issuer.UseCertificates()); err != nil {
		return err
	}
	pki := filepath.Join(issuer.Dir, "pki")
	overTLS, err := dockertest.StartHost(ctx, 1, "-H", "tcp://"+tlsAddress+":2376", "--tlsverify",
		"--tlscacert", pki+"/ca.pem", "--tlscert", pki+"/n1.pem", "--tlskey", pki+"/n1-key.pem")
	if err != nil {
		return err
	}
	defer overTLS.Close()
	overSSH, err := dockertest.StartHost(ctx, 2)
	if err != nil {
		return err
	}
	defer overSSH.Close()
	for _, h := range []*dockertest.Host{overTLS, overSSH} {
		if err := dockertest.Import(ctx, h.Client, o.webapp, "webapp"); err != nil {
			return err
		}
	}
	t, err := openWebTestbed(ctx, o, dir, fmt.Sprintf(tlsProvider, tlsAddress, pki), &pb.Configuration{
		Image: "webapp", Command: []string{"/" + filepath.Base(o.webapp)},
	})
	if err != nil {
		return err
	}
	defer t.close(ctx)
	if err := t.addHost(ctx, overSSH); err != nil {
		return err
	}
	return t.launchInTurn(ctx, o, r)
}

// addHost adds the host in the zone "ssh".
func (t *webTestbed) addHost(ctx context.Context, h *dockertest.Host) error {
	hosts := pb.NewHostServiceClient(t.conns[0])
	var key *pb.HostSshKey
	if err := retryFor(ctx, func() (err error) { // until the cluster is bootstrapped
		key, err = hosts.EnsureHostSshKey(ctx, &pb.EnsureHostSshKeyRequest{})
		return err
	}); err != nil {
		return err
	}
	hostKey, err := h.ServeSSH(22, key.GetAuthorizedKeysLine())
	if err != nil {
		return err
	}
	_, err = hosts.CreateHost(ctx, &pb.CreateHostRequest{
		Parent: "hosts/web", HostId: "h2", AllowPublicAddress: true,
		Host: &pb.Host{Zone: "ssh", Ssh: &pb.Host_Ssh{Address: h.Address + ":22", User: "root", HostKey: hostKey}},
	})
	return err
}

// launchInTurn uses groups without a pool, whose health checks would hide the difference.
func (t *webTestbed) launchInTurn(ctx context.Context, o options, r *report) error {
	t.created = []string{"tls", "ssh"}
	for _, id := range t.created {
		if _, err := t.groups.CreateGroup(ctx, &pb.CreateGroupRequest{Parent: parent, GroupId: id, Group: &pb.Group{
			MinSize: proto.Int32(0), MaxSize: proto.Int32(1), DefaultCooldown: durationpb.New(0),
			Zones: []*pb.Group_Zone{{Zone: id}}, Configuration: &pb.Group_ConfigurationReference{Name: "web"},
		}}); err != nil {
			return err
		}
	}
	var runs [2][]float64
	for range 1 + o.repeat { // the first one warms up
		for n, id := range t.created {
			if err := errors.Join(t.timeFromZero(ctx, id, 0, &runs[n], t.scaleOut(id)), t.setDesired(ctx, id, 0)); err != nil {
				return err
			}
			if err := untilCounts(ctx, t.groups, id, func(c *pb.Group_Counts) bool { return c.GetTotal() == 0 }); err != nil {
				return err
			}
		}
	}
	r.add(row{
		Goal: launchSSHGoal, What: "launch of a container over SSH, beside one over TLS", Unit: "ms",
		OurRuns: runs[1][1:], Peers: runs[0][1:],
	})
	return nil
}
