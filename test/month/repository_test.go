package month

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/providers/resticttest"
	"github.com/asctl/as/test/binaries"
)

const repositoryPassword = "tr0ub4dor-9c1e77"

const repositorySettings = `
backup: {repository: %q, password: {file: %q}, credentials: {file: %q}, restic-image: %q}
`

// knowsBackups reports whether the programs under test have them. Those of an earlier release may not.
func (w *world) knowsBackups() bool {
	help, _ := exec.Command(binaries.Path(w, "asctl"), "volume", "--help").Output() // it may lack the noun
	return strings.Contains(string(help), "\n  backups ")
}

// startRepository starts an S3 server, and returns the nodes' settings for it.
func (w *world) startRepository() string {
	server, err := resticttest.New(resticttest.Options{Address: ownAddress + ":0"})
	w.must(err)
	w.Cleanup(server.Close)
	passwordFile := filepath.Join(w.home, "backup-password")
	w.must(os.WriteFile(passwordFile, []byte(repositoryPassword), 0o600))
	credentialsFile := filepath.Join(w.home, "backup-credentials")
	w.must(os.WriteFile(credentialsFile, []byte(strings.Join(resticttest.Credentials(), "\n")), 0o600))
	return fmt.Sprintf(repositorySettings, server.Location(), passwordFile, credentialsFile, resticttest.Image)
}

// distantSchedule returns a policy whose next backup is months away. A nightly one would stop services during checks.
func (w *world) distantSchedule() string {
	return fmt.Sprintf(`{cron: "0 0 1 %d *"}`, w.start.AddDate(0, 6, 0).Month())
}

// listedVolume is a part of what "asctl volume list" prints.
type listedVolume struct{ ID, Host, BackupMethod string }

// followedVolumes returns the copies that the project's groups get.
func (m *month) followedVolumes() []listedVolume {
	var list struct{ Volumes []listedVolume }
	m.read(&list, "volume", "list", "-n", m.project.namespace())
	return slices.DeleteFunc(list.Volumes, func(v listedVolume) bool { return v.BackupMethod == "" })
}

// backup is a part of what "asctl volume backups" prints, with what it must have.
type backup struct {
	ID, Volume string
	Time       time.Time
	markers    []string
}

// learnBackups notes the new backups, and returns their volumes. No marker may be written since they began.
func (m *month) learnBackups() (saved []*volume) {
	var list struct{ Backups []backup }
	m.read(&list, "volume", "backups", "-n", m.project.namespace())
	for _, b := range list.Backups {
		v := m.data.volumes[b.Volume]
		if v == nil || slices.ContainsFunc(m.backups, func(known backup) bool { return known.ID == b.ID }) {
			continue
		}
		b.markers = slices.Clone(v.markers)
		m.backups = append(m.backups, b)
		saved = append(saved, v)
	}
	return saved
}

// backupsOf returns those of a volume, the oldest first.
func (m *month) backupsOf(v *volume) []backup {
	return slices.DeleteFunc(slices.Clone(m.backups), func(b backup) bool { return b.Volume != v.name })
}

// checkRestored checks that a host has exactly the markers of a backup, and makes them those of the volume. The later
// ones must still be on some disk.
func (m *month) checkRestored(v *volume, b backup, h *host) {
	found := readMarkers(h.markerFile(v.name))
	if !slices.Equal(found, b.markers) {
		m.broken(keepsData, "%s is restored on %s with %v, and its backup had %v", v.name, h.name, found, b.markers)
	}
	*v = volume{name: v.name, host: h, markers: found}
}
