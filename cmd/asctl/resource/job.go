package resource

import (
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/output"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Jobs run one command in a new machine of a group's configuration.
var Jobs = &Kind{
	Noun: "job", Collection: "jobs", Parent: Groups, Message: &pb.Job{}, ListLimit: 50,
	Short: "Commands that run once in a group's configuration", Example: Example{Name: "web/j-0123456789abcdef0"},
	Columns: []output.Column{
		output.Col("NAME", func(j *pb.Job) string { return ShortName(j.Name) }),
		output.Col("STATE", func(j *pb.Job) string { return j.State.String() }),
		output.Col("EXIT", func(j *pb.Job) string { return count(j.ExitCode) }),
		output.ColAt("AGE", func(j *pb.Job, now time.Time) string { return output.Age(j.CreateTime, now) }),
		output.Col("COMMAND", func(j *pb.Job) string { return commandCell(j.Command) }),
		output.Col("REASON", (*pb.Job).GetReason),
		output.ColIfSet("HOOK", func(j *pb.Job) string { return strings.TrimPrefix(j.HookGroup+"/"+j.Hook, "/") }),
		output.ColIfSet("FOR", (*pb.Job).GetHookInstance),
	},
}

func commandCell(words []string) string { return output.Cut(strings.Join(words, " "), 40, true) }
