package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/moby/moby/client"

	"github.com/asctl/as/internal/providers"
)

const besideComposeGoal = "BESIDE-COMPOSE"

// checkedProject takes its name, the image, and the number of web containers. Its programs listen and stop immediately.
// It declares its port, as the images of servers do, so that AS has to lead the service names there.
const checkedProject = `name: %s
x-server: &server
  image: %s
  command: [sh, -c, "trap exit TERM; httpd -p 8080 -h /etc; sleep 86400 & wait"]
  expose: ["8080"]
  healthcheck: {test: [CMD, wget, -qO, /dev/null, "http://127.0.0.1:8080/group"], interval: 1s}
services:
  db: *server
  cache: *server
  web:
    <<: *server
    scale: %d
    depends_on: {db: {condition: service_healthy}, cache: {condition: service_healthy}}
`

// projectSteps have the number of web containers after each step. Without any, the project is removed.
var projectSteps = []struct {
	what string
	web  int
}{{"first start", 2}, {"unchanged apply", 2}, {"2 → 12", 12}, {"12 → 2", 2}, {"removal", 0}}

// projectTool is AS or Docker Compose.
type projectTool struct {
	name string
	// label is one that only its services' containers have.
	label    string
	up, down string
	run      func(s *singleNode, ctx context.Context, args ...string) (usage, []byte, error)
}

var projectTools = [2]projectTool{
	{"as", "as.group", "apply -f compose.yaml --wait", "delete -f compose.yaml --force --yes", (*singleNode).asctl},
	{"compose", "com.docker.compose.service", "compose up --wait", "compose down", (*singleNode).docker},
}

func (s *singleNode) docker(ctx context.Context, args ...string) (usage, []byte, error) {
	return runClient(s.program(ctx, "docker", args...))
}

// measureBesideCompose takes one project through its life with both tools in turn, on one engine. Only one project exists at
// a time, since its health checks load the engine. Like measureCommands, it runs only if it is named.
func measureBesideCompose(ctx context.Context, o options, dir string, r *report) error {
	if !o.only[besideComposeGoal] {
		return nil
	}
	engine, err := startAppEngine(ctx, 2)
	if err != nil {
		return err
	}
	defer engine.Close()
	s := newSingleNode(o, dir, engine, 0)
	defer s.close()
	if err := s.start(ctx, engineSettings); err != nil {
		return err
	}
	runs := make([][2][]usage, len(projectSteps))
	for round := range o.repeat {
		for _, side := range []int{round % 2, 1 - round%2} {
			for n, step := range projectSteps {
				u, err := projectTools[side].take(ctx, s, fmt.Sprint(projectTools[side].name, round), step.web)
				if err != nil {
					return fmt.Errorf("%s: %w", step.what, err)
				}
				runs[n][side] = append(runs[n][side], u)
			}
		}
	}
	for n, step := range projectSteps {
		addBeside(r, besideComposeGoal, step.what+" beside Docker Compose", runs[n][0], runs[n][1])
	}
	return nil
}

// take brings the project to that many web containers. They must be healthy when the command ends. Its time lasts until all
// others are removed, since AS does that after its command has ended.
func (t projectTool) take(ctx context.Context, s *singleNode, project string, web int) (usage, error) {
	if err := s.write("compose.yaml", fmt.Sprintf(checkedProject, project, appImage, web)); err != nil {
		return usage{}, err
	}
	line, want := t.up, web+2
	if web == 0 {
		line = t.down
		want = 0
	}
	u, err := s.withNodeUsage(func() (usage, error) {
		u, _, err := t.run(s, ctx, strings.Fields(line)...)
		if err != nil {
			return usage{}, err
		}
		ended := time.Now()
		err = t.awaitOnly(ctx, s.engine.Client, want)
		u.Millis += milliseconds(time.Since(ended))
		return u, err
	})
	if t.name == "compose" {
		u.NodeMillis = 0 // the idle node is not its cost
	}
	return u, err
}

// awaitOnly returns when the project has nothing left to remove, or an error as soon as too few containers are healthy.
func (t projectTool) awaitOnly(ctx context.Context, engine *client.Client, want int) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for { // ends with the context
		surplus, err := t.surplus(ctx, engine, want)
		if err != nil || surplus == 0 {
			return err
		}
		if err := providers.Pause(ctx, 50*time.Millisecond); err != nil {
			return fmt.Errorf("%s has left %d containers or networks too many: %w", t.name, surplus, err)
		}
	}
}

// surplus counts what is still to be removed. After the last container, that is the network, which outlasts AS's relays.
func (t projectTool) surplus(ctx context.Context, engine *client.Client, want int) (int, error) {
	list, err := engine.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: client.Filters{}.Add("label", t.label)})
	if err != nil {
		return 0, err
	}
	healthy := 0
	for _, c := range list.Items {
		if strings.Contains(c.Status, "(healthy)") {
			healthy++
		}
	}
	if healthy < want {
		return 0, fmt.Errorf("%s has left %d healthy containers in place of %d", t.name, healthy, want)
	}
	if len(list.Items) > 0 {
		return len(list.Items) - want, nil
	}
	networks, err := engine.NetworkList(ctx, client.NetworkListOptions{Filters: client.Filters{}.Add("type", "custom")})
	return len(networks.Items), err
}
