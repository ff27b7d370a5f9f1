package command

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// printTasks prints the last run of each task. The lines of a job have no times, so they come before all others.
func (g *groupLogs) printTasks(ctx context.Context) {
	for _, group := range g.sources.groups {
		if !g.sources.tasks[group] || slices.Contains(g.absent, group) {
			continue
		}
		if err := g.printTask(ctx, group); err != nil {
			g.Note("task %s: %v", resource.ShortName(group), err)
		}
	}
}

func (g *groupLogs) printTask(ctx context.Context, group string) error {
	response, err := g.Call(ctx, "GetGroup", &pb.GetGroupRequest{Name: group})
	if err != nil {
		return err
	}
	id := response.(*pb.Group).PreDeployStatus.GetJob()
	if id == "" {
		return errors.New("it has not run yet")
	}
	job := group + "/jobs/" + id
	if g.request.SinceTime != nil || !g.view.until.IsZero() {
		return errors.New("its lines have no times; to see them: " + resource.CommandOn(job, "job logs"))
	}
	write := func(lines []logLine) error {
		for _, line := range lines {
			if err := g.WriteLog(g.sources.label(job) + "  " + line.text + "\n"); err != nil {
				return err
			}
		}
		return nil
	}
	var splitter lineSplitter
	err = g.ReadJobLog(ctx, &pb.StreamJobLogsRequest{Name: job, TailLines: g.request.TailLines}, func(part string) error {
		return write(splitter.add(&pb.StreamInstanceLogsResponse{Text: part}))
	})
	return cmp.Or(err, write(splitter.take(len(splitter.rest))))
}
