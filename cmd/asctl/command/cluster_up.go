package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/contexts"
	"github.com/asctl/as/cmd/asctl/output"
	"github.com/asctl/as/cmd/asctl/setup"
	"github.com/asctl/as/internal/autoscaling"
)

const upHelp = `Each of one, three or five hosts becomes a node and a Docker host. asctl runs your ssh, and needs root, or sudo without a
password. It checks all hosts before it changes one; --dry-run prints the steps.

Running it again finishes what was interrupted, renews certificates, and applies another asserver or your settings in
~/.config/as/clusters/NAME/asserver.yaml, one node at a time. It removes no node and no host. An asserver of an
earlier release than asctl is refused. After an upgrade to a new state level, the way back is a snapshot, which the run names.

The flags of ACME, --virtual-ip, --behind and --proxy-protocol are remembered. To turn the last three off, give
--virtual-ip none, --behind none or --proxy-protocol=false.

The instances of a new cluster have private ports: they accept only the nodes, the hosts, their own namespace and the
networks of --allow-from. At a terminal, a run offers to close those of an older cluster, as --private-ports does. The
answer and both flags are remembered; --private-ports=false and --allow-from none undo them.

With --backup-to, the cluster saves all volumes and its state in a restic repository, and each run tests that. The cluster's
directory keeps the location, the credentials and the repository's password. --backup-to none turns backups off.

Two runs replace the cluster's certificate authority, as when a colleague leaves. After --add-authority, the nodes accept
the old and a new one, and you give both to your clients. --remove-old-authority needs all nodes, says who loses access,
and restarts one node at a time.`

func clusterUpVerb() verb {
	var o setup.Options
	var caFile, credentialsFile string
	var proxyProtocol, privatePorts bool
	return verb{
		name: "up", short: "Create, upgrade or repair a cluster over SSH",
		long:     upHelp,
		examples: []string{"cluster up root@10.0.0.11 root@10.0.0.12 root@10.0.0.13 --acme-email $EMAIL"},
		args:     []argument{targetsTo(&o.Targets, true)},
		setup: func(c *call) {
			flags := c.command.Flags()
			flags.StringVar(&o.Name, "name", "main", "`name` of the cluster, and of its context")
			flags.StringVar(&o.ACME.Email, "acme-email", "", "get certificates with this email `address`, and accept the authority's terms")
			flags.StringVar(&o.ACME.Directory, "acme-directory", "", "`url` of the ACME directory (default: that of Let's Encrypt)")
			flags.StringVar(&caFile, "acme-ca-file", "", "trust the directory's server if an authority in `file` has signed its certificate")
			flags.StringVar(&o.Door.VirtualIP, "virtual-ip", "",
				"keep this unused `address` of the hosts' subnet on a node that serves, with keepalived")
			flags.StringSliceVar(&o.Door.Behind, "behind", nil,
				"trust the balancer or CDN in these `networks`, and restart nodes slowly enough for its checks")
			flags.BoolVar(&proxyProtocol, "proxy-protocol", false, "expect the PROXY protocol from the networks of --behind")
			flags.BoolVar(&privatePorts, "private-ports", false,
				"close the ports of instances to other machines and namespaces (default: on in a new cluster)")
			flags.StringSliceVar(&o.Ports.AllowFrom, "allow-from", nil,
				"let these `networks` connect to private ports, such as an outside HAProxy or Prometheus")
			flags.StringVar(&o.Backups.Location, "backup-to", "",
				"save volumes and the state at this `location` of restic, such as s3:https://s3.example.com/bucket")
			flags.StringVar(&credentialsFile, "backup-credentials", "",
				"read restic's variables for --backup-to from `file`, as lines such as AWS_ACCESS_KEY_ID=VALUE")
			flags.StringVar(&o.Backups.Options, "backup-options", "",
				"give restic these extended `options`, separated by commas, such as s3.bucket-lookup=dns; none removes them")
			flags.StringVar(&o.Asserver, "asserver", "",
				"upload this `file`, or the one for each host from an unpacked archive (default: beside asctl, on the PATH or in Go's bin)")
			flags.BoolVar(&o.AddAuthority, "add-authority", false, "start to replace the cluster's certificate authority: add a new one")
			flags.BoolVar(&o.RemoveOldAuthority, "remove-old-authority", false,
				"finish what --add-authority has started: refuse all certificates of the old authority")
			flags.BoolVar(&o.AllowPublicAddress, "allow-public-address", false, publicAddressUsage)
		},
		check: func(c *call) error { return checkClusterUp(c, &o, credentialsFile) },
		run: func(ctx context.Context, c *call) (err error) {
			if caFile != "" {
				content, err := c.ReadFile(caFile)
				if err != nil {
					return err
				}
				o.ACME.CA = string(content)
			}
			if credentialsFile != "" {
				o.Backups.Credentials, err = readCredentials(c, credentialsFile)
				if err != nil {
					return err
				}
			}
			if c.command.Flags().Changed("proxy-protocol") {
				o.Door.ProxyProtocol = &proxyProtocol
			}
			if c.command.Flags().Changed("private-ports") {
				o.Ports.Private = &privatePorts
			}
			if o.Asserver != "" {
				o.Asserver = c.Path(o.Asserver)
			}
			if o.Contexts, err = contexts.Read(c.Env); err != nil {
				return err
			}
			o.Terminal = c.terminal(c.Out)
			return c.withinTimeout(ctx, func(ctx context.Context) error { return setup.Up(ctx, o) })
		},
	}
}

func checkClusterUp(c *call, o *setup.Options, credentialsFile string) error {
	switch {
	case c.Flags.Context != "" && c.Flags.Context != o.Name:
		return errors.New("--context does not choose the cluster here; --name does")
	case o.AddAuthority && o.RemoveOldAuthority:
		return errors.New("--add-authority and --remove-old-authority take a run each: clients need the new authority in between")
	case c.command.Flags().Changed("acme-email") && o.ACME.Email == "":
		return errors.New("--acme-email must not be empty")
	case c.command.Flags().Changed("virtual-ip") && o.Door.VirtualIP == "":
		return errors.New("--virtual-ip must not be empty; to remove the address, give --virtual-ip none")
	case c.command.Flags().Changed("behind") && len(o.Door.Behind) == 0:
		return errors.New("--behind must not be empty; to trust no proxy, give --behind none")
	case c.command.Flags().Changed("allow-from") && len(o.Ports.AllowFrom) == 0:
		return errors.New("--allow-from must not be empty; to admit no further network, give --allow-from none")
	case c.command.Flags().Changed("backup-to") && o.Backups.Location == "":
		return errors.New("--backup-to must not be empty; to turn backups off, give --backup-to none")
	case c.command.Flags().Changed("backup-options") && o.Backups.Options == "":
		return errors.New("--backup-options must not be empty; to remove them, give --backup-options none")
	case c.command.Flags().Changed("backup-credentials") && credentialsFile == "":
		return errors.New("--backup-credentials must name a file")
	}
	return cmp.Or(checkName(o.Name), plainOnly(c))
}

// readCredentials does not repeat a name that looks like the credentials themselves.
func readCredentials(c *call, name string) ([]byte, error) {
	content, err := c.ReadFile(name)
	if err != nil && strings.Contains(name, "=") {
		return nil, app.Usagef("--backup-credentials must name a readable file, which has the lines of NAME=VALUE")
	}
	return content, err
}

const publicAddressUsage = "publish the ports of containers although the address is public; they bypass firewalls such as ufw"

func checkName(name string) error {
	if !autoscaling.ValidID(name) {
		return fmt.Errorf("--name must be %s", autoscaling.IDSyntax)
	}
	return nil
}

// targetsTo are destinations of ssh.
func targetsTo(to *[]string, many bool) argument {
	return argument{label: "USER@HOST", many: many, read: func(_ *call, words []string) (err error) {
		for _, word := range words {
			err = cmp.Or(err, setup.CheckTarget(word))
		}
		*to = words
		return err
	}}
}

func (c *call) terminal(to io.Writer) setup.Terminal {
	var printing sync.Mutex
	show := func(format string, args ...any) {
		printing.Lock()
		defer printing.Unlock()
		fmt.Fprintln(to, output.Escape(fmt.Sprintf(format, args...)))
	}
	return setup.Terminal{Print: show, Confirm: c.Confirm, WillAsk: c.WillAsk(), DryRun: c.Flags.DryRun}
}

// withinTimeout runs work that has no time limit unless --timeout is given.
func (c *call) withinTimeout(ctx context.Context, work func(context.Context) error) error {
	if c.Flags.Timeout == 0 {
		return work(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, c.Flags.Timeout)
	defer cancel()
	err := work(ctx)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return app.Exit{Code: app.ExitTimedOut, Err: fmt.Errorf("not done within %s: %w", c.Flags.Timeout, err)}
	}
	return err
}
