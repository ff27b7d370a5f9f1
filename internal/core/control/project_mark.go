package control

import (
	"cmp"
	"slices"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
)

// MarkProjectRequest asks for the mark of a project.
type MarkProjectRequest struct {
	Namespace, Project, Digest string
	StartTime                  autoscaling.Time // 0: now
}

// MarkProject gives the project to a command, unless one that began later wants something else. Nothing releases a
// mark, so a killed command blocks no other. The namespace's etag stays, since its settings do.
func (o Operations) MarkProject(tx *fsm.Tx, req MarkProjectRequest) (mark autoscaling.ProjectMark, _ error) {
	was, err := FindNamespace(tx.Reader, req.Namespace)
	if err != nil {
		return mark, err
	}
	now := tx.Now()
	mark = autoscaling.ProjectMark{
		Project: req.Project, Digest: req.Digest, StartTime: min(cmp.Or(req.StartTime, now), now), Principal: tx.Principal,
	}
	n := *was
	n.Marks = slices.Clone(was.Marks)
	if at := slices.IndexFunc(n.Marks, func(m autoscaling.ProjectMark) bool { return m.Project == req.Project }); at >= 0 {
		other := n.Marks[at]
		isLater := mark.StartTime < other.StartTime && other.StartTime <= now // a clock may have been set back
		switch {
		case isLater && other.Digest == mark.Digest:
			return other, nil
		case isLater:
			return mark, errSuperseded()
		}
		n.Marks = slices.Delete(n.Marks, at, at+1)
	}
	n.Marks = append(n.Marks, mark)
	n.Marks = n.Marks[max(0, len(n.Marks)-autoscaling.MaxProjectMarks):]
	tx.PutNamespace(&n)
	return mark, nil
}

// CheckMark refuses a change whose command has lost its project. Without a digest it refuses nothing.
func CheckMark(r fsm.Reader, namespace, digest string) error {
	if digest == "" || r.Namespace(namespace).HasMark(digest) {
		return nil
	}
	return errSuperseded()
}

func errSuperseded() error {
	return autoscaling.Errorf(autoscaling.Superseded, "the command was superseded by a later one for the same project")
}
