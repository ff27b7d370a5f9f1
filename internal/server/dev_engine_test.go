package server

import (
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"

	"github.com/asctl/as/internal/providers/contracttest"
	"github.com/asctl/as/internal/providers/dockertest"
	pb "github.com/asctl/as/proto/autoscaling/v1"
	"github.com/asctl/as/test/tier"
)

const sleepImage = "sleep:1"

// devWithEngine returns the settings of a node in memory, and its real engine, which has sleepImage.
func devWithEngine(t *testing.T) (Config, *client.Client) {
	t.Helper()
	contracttest.NeedProgram(t, "dockerd", "docker.io")
	contracttest.NeedProgram(t, "iptables", "iptables")
	engine, err := dockertest.New()
	if errors.Is(err, dockertest.ErrNotRoot) {
		t.Skip("NOT TESTED: ", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(engine.Close)
	c := dev(t)
	c.DataDir = ""
	imported := dockertest.ImportInstalled(t.Context(), engine.Client, sleepImage, "/bin/sleep")
	if err := errors.Join(imported, c.PrepareDev(), c.AddOwnEngine(engine.Endpoint())); err != nil {
		t.Fatal(err)
	}
	return c, engine.Client
}

// sleeper is a container that ignores its stop signal, as process 1 does without a handler.
func sleeper(stopTimeout time.Duration) *pb.Configuration {
	return &pb.Configuration{
		Provider: devContainers, Image: sleepImage, Command: []string{"sleep", "3600"}, StopTimeout: durationpb.New(stopTimeout),
	}
}

func listContainers(t *testing.T, engine *client.Client, all bool) []container.Summary {
	t.Helper()
	found, err := engine.ContainerList(t.Context(), client.ContainerListOptions{All: all})
	if err != nil {
		t.Fatal(err)
	}
	return found.Items
}

func TestContainersGetTheirStopTimeoutsUntilAThirdSignal(t *testing.T) {
	tier.Real(t)
	c, engine := devWithEngine(t)
	signals := make(chan os.Signal, 1)
	defer close(signals) // a test that fails does not wait for an hour
	c.StopNow = signals
	logFile, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = logFile.Close() })
	_, stop := runWithLogger(t, c, hclog.New(&hclog.LoggerOptions{Output: logFile}))
	serveGroupWith(t, c, "short", sleeper(time.Second), nil)
	serveGroupWith(t, c, "long", sleeper(time.Hour), nil)
	for _, name := range []string{"as-reader-" + rand.Text(), "as-reader-of-mine"} {
		config := &container.Config{Image: sleepImage, Cmd: []string{"none"}}
		if _, err := engine.ContainerCreate(t.Context(), client.ContainerCreateOptions{Name: name, Config: config}); err != nil {
			t.Fatal(err)
		}
	}

	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		stop()
	}()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	await(t, ctx, "only one container runs", func() bool { return len(listContainers(t, engine, false)) == 1 })
	await(t, ctx, "the log says what the node waits for", func() bool {
		log, _ := os.ReadFile(logFile.Name())
		return strings.Contains(string(log), "has 1h0m0s to stop")
	})
	select {
	case <-stopped:
		t.Error("the node has not waited for the container with the long timeout")
	case <-time.After(2 * time.Second):
	}

	signals <- os.Interrupt
	signals <- os.Interrupt
	select {
	case <-stopped:
	case <-ctx.Done():
		t.Fatal("the third signal does not end the wait")
	}
	left := listContainers(t, engine, true)
	if len(left) != 1 || left[0].Names[0] != "/as-reader-of-mine" {
		t.Errorf("%d containers are left, want only the user's own", len(left))
	}
}

func TestAGroupIsNotReadyRightAfterItsContainerWasStopped(t *testing.T) {
	tier.Real(t)
	c, engine := devWithEngine(t)
	runNode(t, c)
	serveGroupWith(t, c, "worker", sleeper(time.Second), nil)
	decisions := pb.NewDecisionServiceClient(connect(t, c))
	doubts := func() []*pb.Readiness_Doubt {
		e, err := decisions.ExplainGroup(t.Context(), &pb.ExplainGroupRequest{Name: "namespaces/default/groups/worker"})
		if err != nil {
			t.Fatal(err)
		}
		return e.GetReadiness().GetDoubts()
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	await(t, ctx, "the group is ready", func() bool { return len(doubts()) == 0 })
	id := listContainers(t, engine, false)[0].ID
	if _, err := engine.ContainerPause(ctx, id, client.ContainerPauseOptions{}); err != nil {
		t.Fatal(err)
	}
	if len(doubts()) == 0 {
		t.Error("the group is ready with a paused container")
	}
	if _, err := engine.ContainerStop(ctx, id, client.ContainerStopOptions{Timeout: new(0)}); err != nil {
		t.Fatal(err)
	}
	if len(doubts()) == 0 {
		t.Error("the group is ready without a container")
	}
}

func TestAGroupWarnsOfATagThatWasBuiltAgainAlsoAfterARevertedEdit(t *testing.T) {
	tier.Real(t)
	c, engine := devWithEngine(t)
	runNode(t, c)
	serveGroupWith(t, c, "worker", sleeper(time.Second), nil)
	conn := connect(t, c)
	warns := func() bool {
		var header metadata.MD
		request := &pb.GetGroupRequest{Name: "namespaces/default/groups/worker", CheckImage: true}
		if _, err := pb.NewGroupServiceClient(conn).GetGroup(t.Context(), request, grpc.Header(&header)); err != nil {
			t.Fatal(err)
		}
		return strings.Contains(strings.Join(header.Get("as-warning"), "\n"), "now names another image")
	}
	for _, stopTimeout := range []time.Duration{2 * time.Second, time.Second} {
		edited := sleeper(stopTimeout)
		edited.Name = "namespaces/default/configurations/worker"
		request := &pb.UpdateConfigurationRequest{Configuration: edited, UpdateMask: &fieldmaskpb.FieldMask{Paths: []string{"stop_timeout"}}}
		if _, err := pb.NewConfigurationServiceClient(conn).UpdateConfiguration(t.Context(), request); err != nil {
			t.Fatal(err)
		}
	}
	if warns() {
		t.Error("it warns before the tag has moved")
	}
	if err := dockertest.ImportInstalled(t.Context(), engine, sleepImage, "/bin/true"); err != nil {
		t.Fatal(err)
	}
	if !warns() {
		t.Error("it does not warn of the new build")
	}
}
