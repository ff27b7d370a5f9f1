// Command as-demo runs a three-node cluster on loopback and tells its story:
// a web tier scales out under load, loses the cluster's leader in the middle of
// it, loses an instance, scales in again when the load falls, and gets a good and
// a bad version. With --stay it only starts the cluster; --load adds the web tier
// and a load that rises and falls until Ctrl-C. With --real the instances are
// containers, and HAProxy, PostgreSQL and Prometheus take part. With --hosts
// containers and virtual machines run on three hosts, one of which loses power.
// With --elastic a host group buys hosts from LXD, and gives them back.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/asctl/as/test/cluster/nodes"
)

func main() {
	stay := flag.Bool("stay", false, "start the cluster and leave it running until Ctrl-C")
	loaded := flag.Bool("load", false, "like --stay, with the manifest applied and a load that rises and falls")
	manifest := flag.String("manifest", "examples/web.yaml", "what to apply")
	real := flag.Bool("real", false, "use containers, HAProxy, PostgreSQL and Prometheus (needs root)")
	hosts := flag.Bool("hosts", false, "use hosts with containers and virtual machines (needs root)")
	elastic := flag.Bool("elastic", false, "rent hosts for containers from LXD (needs root)")
	flag.Parse()
	// However the demo ends, it stops what it has started, also when its terminal closes or after `make demo | head`.
	signal.Ignore(syscall.SIGPIPE)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	needsNetwork := *real || *hosts || *elastic
	if needsNetwork && os.Getenv(isolated) == "" {
		if err := isolate(ctx); err != nil {
			fmt.Fprintln(os.Stderr, "as-demo:", err)
			os.Exit(1)
		}
		return
	}
	demo := runProcesses(*manifest, *stay, *loaded)
	switch {
	case *real:
		demo = runReal
	case *hosts:
		demo = runHosts
	case *elastic:
		demo = runElastic
	}
	if err := run(ctx, demo); err != nil {
		fmt.Fprintln(os.Stderr, "as-demo:", err)
		os.Exit(1)
	}
}

// run runs a demo with the path of asserver and a directory of its own.
func run(ctx context.Context, demo func(ctx context.Context, binary, dir string) error) error {
	binary, err := exec.LookPath("asserver")
	if err != nil {
		return fmt.Errorf("%w (make build, and bin/ in PATH)", err)
	}
	dir, err := os.MkdirTemp("", "as-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	return demo(ctx, binary, dir)
}

func runProcesses(manifest string, stay, loaded bool) func(ctx context.Context, binary, dir string) error {
	return func(ctx context.Context, binary, dir string) error {
		cluster, err := nodes.New(nodes.Options{Binary: binary, Dir: dir, Detached: true})
		if err != nil {
			return err
		}
		return withCluster(ctx, cluster, func() error {
			if loaded {
				if err := asctl(ctx, cluster, "apply", "-f", manifest, "--wait"); err != nil {
					return err
				}
			}
			if stay || loaded {
				return leaveRunning(ctx, cluster, filepath.Dir(binary), dir, loaded)
			}
			return story(ctx, cluster, manifest, tellOfProcesses)
		})
	}
}

// withCluster calls use while the nodes run. Afterwards it ends the instances through the API, and then the nodes.
func withCluster(ctx context.Context, cluster *nodes.Cluster, use func() error) error {
	defer cluster.Stop()
	defer removeGroup(cluster)
	fmt.Printf("starting three nodes below %s\n", cluster.Dir)
	if err := cluster.Start(); err != nil {
		return err
	}
	ready, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if err := cluster.WaitReady(ready); err != nil {
		return err
	}
	return use()
}

func leaveRunning(ctx context.Context, cluster *nodes.Cluster, bin, dir string, loaded bool) error {
	fmt.Println("\nThe cluster is up. In another terminal:")
	fmt.Printf("\n  export PATH=%s:$PATH AS_ADDR=%s\n", bin, strings.Join(cluster.GRPCAddresses(), ","))
	fmt.Println("  asctl cluster status")
	if !loaded {
		fmt.Println("  asctl apply -f examples/web.yaml")
	}
	fmt.Println("  asctl group get web")
	fmt.Println("  asctl event watch --group web")
	for _, n := range cluster.Nodes {
		fmt.Printf("\n  %s  gRPC %s  REST http://%s/v1/cluster\n      balancer http://%s/  log %s", n.ID, n.GRPC, n.HTTP, n.Balancer, n.LogFile())
	}
	fmt.Printf("\n\nConsole: %s\n", consoleURL(cluster.Nodes[0]))
	fmt.Printf("Ctrl-C ends it and removes %s.\n", dir)
	if loaded {
		fmt.Println("The load on the group web rises and falls every two minutes.")
		varyLoad(ctx, cluster)
	}
	<-ctx.Done()
	fmt.Println("\nstopping")
	return nil
}
