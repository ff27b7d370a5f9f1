package docker

import (
	"context"
	"encoding/json"

	"github.com/asctl/as/internal/providers"
)

// restorePhase says how far a restore has come with a volume. It is empty before the first one.
type restorePhase string

const (
	phaseBegun       restorePhase = "begun"       // the volume is unchanged
	phaseOverwriting restorePhase = "overwriting" // the copy with BackupSuffix is whole, and never written again
	phaseUndone      restorePhase = "undone"      // the volume is as before, and the copy may go
)

// restoreNote is in the ledger of a volume's marks. The last one with a restore's BackupSuffix counts for it.
type restoreNote struct {
	Suffix string       `json:"suffix"`
	Phase  restorePhase `json:"phase"`
	Origin volumeOrigin `json:"origin"`
}

// volumeOrigin is what a volume was before a restore, apart from its content.
type volumeOrigin struct {
	Existed bool                 `json:"existed"` // and was not incomplete
	Mark    providers.VolumeMark `json:"mark"`
	Labels  map[string]string    `json:"labels"`
	Records []map[string]string  `json:"records"` // the labels of the mount records that its removal changes
}

// restoring is a volume during one call.
type restoring struct {
	providers.RestoredVolume
	restoreNote
	last markEntry
}

func (r *volumeRestore) readLedgers(ctx context.Context) (volumes []*restoring, _ error) {
	all, err := r.target.readMarks(ctx)
	if err != nil {
		return nil, err
	}
	for _, restored := range r.volumes {
		v := &restoring{RestoredVolume: restored, last: all.last(restored.Name)}
		if err := v.last.admit(r.fence); err != nil {
			return nil, err
		}
		for _, entry := range all[v.Name] {
			var note restoreNote
			if json.Unmarshal([]byte(entry.restore), &note) == nil && note.Suffix == r.BackupSuffix {
				v.restoreNote = note
			}
		}
		volumes = append(volumes, v)
	}
	return volumes, nil
}

// enter writes the volume's next entry.
func (r *volumeRestore) enter(ctx context.Context, v *restoring, phase restorePhase, mark providers.VolumeMark) error {
	v.Suffix = r.BackupSuffix
	v.Phase = phase
	note, _ := json.Marshal(v.restoreNote) // strings never fail
	v.last = v.last.next(r.fence, mark)
	v.last.restore = string(note)
	return r.target.writeMark(ctx, v.last)
}

func (r *volumeRestore) readOrigin(ctx context.Context, v *restoring) (origin volumeOrigin, _ error) {
	found, err := r.target.findVolumes(ctx, []string{v.Name})
	if err != nil {
		return origin, err
	}
	if len(found) > 0 && v.last.mark != providers.VolumeIncomplete {
		origin = volumeOrigin{Existed: true, Mark: v.last.mark, Labels: found[0].Labels}
	}
	if _, err := r.target.readMounts(ctx, r.fence.Cluster); err != nil { // drops those of a removed namesake
		return origin, err
	}
	records, err := r.target.listMountRecords(ctx, r.fence.Cluster)
	for _, record := range v.affected(records, records) {
		origin.Records = append(origin.Records, record.labels())
	}
	return origin, err
}
