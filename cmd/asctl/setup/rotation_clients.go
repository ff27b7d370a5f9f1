package setup

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/internal/trust/pki"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// This file tells the user what a rotation means for the cluster's clients.

// confirmRetirement names who loses access with the old authority, and asks.
func (u *up) confirmRetirement(ctx context.Context) error {
	if !u.rotation.retire {
		return nil
	}
	groups, err := u.outdatedGroups(ctx)
	if err != nil {
		return fmt.Errorf("find the instances that trust only the old authority: %w", err)
	}
	unknown := []string{
		"each other copy of " + string(u.dir),
		"each client certificate from before --add-authority",
		"each client with a ca.pem or AS_CACERT from before --add-authority, even with a token",
	}
	u.Print("These lose access:")
	for _, who := range slices.Concat(unknown, u.outdatedCertificates(), u.outdatedContexts(), groups) {
		u.Print("  %s", who)
	}
	for _, c := range u.authorities.wanted.Without(u.authorities.new.Certificate()) {
		u.Print("warning: the nodes go on trusting %q, which is in %s too", c.Subject, u.dir.path(authorityFile))
	}
	if len(u.nodes) == 1 {
		u.Print("warning: the only node serves no visitor while it restarts")
	}
	return u.Confirm(ctx, "Remove the old authority, and restart the nodes one at a time?")
}

// hasOldClient reports whether a file has a client's certificate of the old authority that this run does not renew.
func (u *up) hasOldClient(file string) bool {
	chain := bundleIn(file)
	old := pki.Bundle{u.authorities.old.Certificate()}
	return file != u.dir.path(adminFile) && old.HasSigned(chain) && !chain[0].IsCA
}

// outdatedCertificates names those that "asctl tls issue" has left in the directory. There is no record of others.
func (u *up) outdatedCertificates() (found []string) {
	entries, _ := os.ReadDir(string(u.dir)) // its files were just read
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), ".pem") && u.hasOldClient(u.dir.path(entry.Name())) {
			found = append(found, "the certificate "+entry.Name())
		}
	}
	return found
}

func (u *up) outdatedContexts() (found []string) {
	for _, name := range slices.Sorted(maps.Keys(u.Contexts.Contexts)) {
		settings := u.Contexts.Contexts[name]
		trusted := bundleIn(settings["ca-cert"])
		if trusted.Has(u.authorities.old.Certificate()) && !trusted.Has(u.authorities.new.Certificate()) {
			found = append(found, fmt.Sprintf("the context %s, whose --ca-cert lacks the new authority", name))
		}
		if u.hasOldClient(settings["client-cert"]) {
			found = append(found, fmt.Sprintf("the context %s, whose --client-cert is of the old authority", name))
		}
	}
	return found
}

// reloadTime is how long a node may take to read a changed ca.pem.
const reloadTime = 6 * time.Second

// outdatedGroups names the groups with instances from before all nodes had the new authority. A container keeps the
// authorities of its launch.
func (u *up) outdatedGroups(ctx context.Context) ([]string, error) {
	var latest int64
	for _, n := range u.nodes {
		since, _ := strconv.ParseInt(n.facts["trusts-since"], 10, 64) // each has the file
		latest = max(latest, since)
	}
	instances, err := u.listInstances(ctx, pb.Consistency_LINEARIZABLE)
	var found []string
	for _, i := range instances {
		if i.CreateTime.AsTime().Before(time.Unix(latest, 0).Add(reloadTime)) {
			found = append(found, fmt.Sprintf("the older instances of group %s, if they call AS", shortGroup(i.Name)))
		}
	}
	slices.Sort(found)
	return slices.Compact(found), err
}

// describeRotation says what is left of a rotation. Each run does, so that the second step is not forgotten.
func (u *up) describeRotation(status *pb.ClusterStatus) {
	switch {
	case u.rotation.finish:
		u.Print("\nAll nodes refuse the old authority. Replace each other copy of the directory, and each client's ca.pem.")
		u.Print("Tokens, SSH keys, the master key and the bucket's key are unchanged: see docs/security/offboarding.md")
	case u.rotation.trust:
		for _, id := range u.membersOffLine(status) {
			u.Print("warning: node %s is not on the command line, and needs the new authority too", id)
		}
		bundle, _ := client.TLSFiles{Authority: string(u.authorities.wanted.PEM())}.AuthorityLine() // it has two
		u.Print("\nThe nodes accept the old and the new authority. Give each client %s, or this:", u.dir.path(authorityFile))
		u.Print("export AS_CACERT='%s'", bundle)
		u.Print("Issue client certificates again, and refresh the groups whose instances call AS.")
		u.Print("Then run this with --remove-old-authority instead.")
	case u.authorities.rotates():
		u.Print("warning: the replacement of the authority is not finished: run this with --remove-old-authority")
	}
}
