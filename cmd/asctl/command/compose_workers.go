package command

import (
	"context"
	"fmt"
	"slices"

	"github.com/asctl/as/cmd/asctl/client"
	"github.com/asctl/as/cmd/asctl/compose/apply"
	"github.com/asctl/as/cmd/asctl/resource"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// deleteSources deletes metric sources of the project. One stays if a rule or an alarm from elsewhere reads it.
func (p *project) deleteSources(ctx context.Context, ids []string, word string) (err error) {
	for _, id := range ids {
		name := p.cluster.Sources[id].Name
		if !p.Flags.DryRun { // the server would refuse, since the rules are still there
			_, err = resource.MetricSources.Delete(ctx, p.conn, name, resource.Deletion{})
		}
		switch {
		case isGoneOrGoing(err):
		case client.Reason(err) == "IN_USE":
			p.Note("warning: metric source %s stays: %v", id, err)
		case err != nil:
			return fmt.Errorf("delete metric source %s: %w", id, err)
		default:
			p.report(resource.MetricSources, name, word)
		}
	}
	return nil
}

// findFinishing returns why an orphan cannot go yet, or "". The old instances of any service may use it until they end.
func (q *sequence) findFinishing(ctx context.Context, o apply.Operation) (string, error) {
	isWorker := q.cluster.Groups[o.Service].GetBusyCheck() != nil
	if o.Action != apply.Delete || !o.IsLast || isWorker || q.Flags.DryRun {
		return "", nil
	}
	for _, t := range q.turns {
		instances, err := q.finishing(ctx, t.ID)
		if err != nil {
			return "", err
		}
		if len(instances) > 0 {
			remove := resource.CommandOn(instances[0], "instance remove", "--force")
			return fmt.Sprintf("waiting for a task of service %s; to end it: %s", t.Name, remove), nil
		}
	}
	return "", nil
}

// finishing returns the names of a service's instances that run only to end their tasks.
func (p *project) finishing(ctx context.Context, id string) (names []string, _ error) {
	query := resource.Query{Parent: p.groupName(id), Filter: "state = TERMINATING_PROCEED"}
	_, items, err := resource.Instances.List(ctx, p.conn, query, 0)
	for _, m := range items {
		if i := m.(*pb.Instance); i.Finishing {
			names = append(names, i.Name)
		}
	}
	slices.Sort(names)
	return names, err
}

// patientWith returns a call whose waits outlast the tasks of a service, unless --timeout says otherwise.
func (p *project) patientWith(id string) *call {
	check := p.cluster.Groups[id].GetBusyCheck()
	if check == nil || p.Flags.DryRun || p.Flags.Timeout > 0 {
		return p.call
	}
	patient := &call{App: new(*p.App), command: p.command}
	patient.Flags.Timeout = check.MaxBusyTime.AsDuration() + shrinkTimeout
	return patient
}
