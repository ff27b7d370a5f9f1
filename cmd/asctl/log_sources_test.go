package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const shopGroups = "namespaces/shop/groups/"

// loggingShop is a namespace in which only groups with instances exist.
type loggingShop struct {
	*fake
	instances map[string][]*pb.Instance
	logs      map[string]string
}

func newLoggingShop() *loggingShop {
	s := &loggingShop{instances: map[string][]*pb.Instance{}, logs: map[string]string{}}
	s.fake = withLogs(newFake(), s.logs)
	s.answers["ListInstances"] = func(m proto.Message) (proto.Message, error) {
		group := m.(*pb.ListInstancesRequest).Parent
		if s.instances[group] == nil {
			return nil, refused(codes.NotFound, "NOT_FOUND", group+" does not exist")
		}
		return &pb.ListInstancesResponse{Instances: s.instances[group]}, nil
	}
	s.launch("web", "a", pb.Instance_IN_SERVICE, "2026-01-31T18:00:01Z one\n2026-01-31T18:00:03Z three\n")
	s.launch("my-db", "b", pb.Instance_IN_SERVICE, "2026-01-31T18:00:02Z two\n")
	return s
}

func (s *loggingShop) launch(group, id string, state pb.Instance_State, log string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	i := loggingInstance(id, state, len(s.logs))
	i.Name = shopGroups + group + "/instances/" + id
	s.instances[shopGroups+group] = append(s.instances[shopGroups+group], i)
	s.logs[id] = log
}

// withShopFile returns the words of a command line, with the shop's Compose file for FILE.
func withShopFile(t *testing.T, line string) []string {
	file := filepath.Join(t.TempDir(), "compose.yaml")
	const text = `name: shop
services:
  web: {build: .}
  my_db: {image: db, environment: {PASSWORD: "${PASSWORD:?}"}}
  mail: {image: mail, profiles: [mail]}
`
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return strings.Fields(strings.ReplaceAll(line, "FILE", file))
}

const shopLog = "web/a  one\nmy-db/b  two\nweb/a  three\n"

func TestLogsOfGroupsAndProjectsAreMerged(t *testing.T) {
	for _, test := range []struct {
		args     string
		code     int
		out, err string
	}{
		{"-n shop web my-db web", 0, shopLog, ""},
		{"-f FILE", 0, shopLog, ""},
		{"-f FILE -f FILE --hostname web=shop.example.com", 0, shopLog, ""},
		{"--filename FILE my_db my-db", 0, "my-db/b  two\n", ""},
		{"-f FILE --until 2026-01-31T18:00:01Z", 0, "web/a  one\n", ""},
		{"-f FILE --profile mail", 0, shopLog, "group mail does not exist"},
		{"-f FILE -p staging", 3, "", "namespaces/staging/groups/web does not exist"},
		{"-f FILE mail", 2, "", "mail is no active service of project shop, which has my_db, web"},
		{"-f missing.yml", 1, "", "missing.yml"},
		{"-n shop web wbe", 3, "", "wbe does not exist"},
		{"-n shop web my-db/b", 2, "", "name one instance, or only groups"},
		{"--follow FILE", 2, "", "expected -f directly before"},
		{"web -p shop", 2, "", "--project-name is only for Compose files"},
		{"-f", 2, "", "got nothing"},
	} {
		out, err, exit := startLogs(t.Context(), t, newLoggingShop().fake, withShopFile(t, test.args)...)
		code := <-exit
		saysWhy := strings.Contains(err.String(), test.err) && (test.err == "") == (err.String() == "")
		if code != test.code || out.String() != test.out || !saysWhy {
			t.Errorf("%s: exit code %d\n%s\n%s", test.args, code, out, err)
		}
	}
}

func TestLogsHaveTheLastEndedInstancesOfEachGroup(t *testing.T) {
	s := newLoggingShop()
	s.launch("my-db", "killed", pb.Instance_TERMINATED, "out of memory\n")
	for n := range 7 {
		s.launch("web", fmt.Sprint("ended-", n), pb.Instance_TERMINATED, "no database\n")
	}
	out, _, exit := startLogs(t.Context(), t, s.fake, "-n", "shop", "my-db", "web")
	<-exit
	if strings.Count(out.String(), "no database") != 5 || !strings.Contains(out.String(), "out of memory") {
		t.Errorf("printed:\n%s", out)
	}
}

func TestFollowedLogsOutlastOneOfTheirGroups(t *testing.T) {
	for _, line := range []string{"-n shop -f web my-db", "-f FILE -f"} {
		s := newLoggingShop()
		ctx, cancel := context.WithCancel(t.Context())
		out, err, exit := startLogs(ctx, t, s.fake, withShopFile(t, line)...)
		out.eventually(t, shopLog)
		s.mu.Lock()
		delete(s.instances, shopGroups+"my-db")
		s.mu.Unlock()
		s.launch("web", "c", pb.Instance_IN_SERVICE, "2026-01-31T18:00:04Z four\n")
		out.eventually(t, shopLog+"web/c  four\n")
		cancel()
		<-exit
		if err.String() != "group my-db does not exist\n" {
			t.Errorf("%s: %s", line, err)
		}
	}
}
