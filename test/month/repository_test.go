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

// withoutBackups restarts the nodes without their repository, and afterwards with it.
func (w *world) withoutBackups(happen func()) {
	const on, off = "\nbackup:", "\n# backup:"
	w.remark("backups are turned off")
	w.editSettings(on, off)
	happen()
	w.remark("backups are turned on")
	w.editSettings(off, on)
	w.mustRun("cluster", "test-backups")
}

// distantSchedule returns one whose next backup is months away. A nightly one would stop services during checks.
func (w *world) distantSchedule() string {
	return fmt.Sprintf(`"0 0 1 %d *"`, w.start.AddDate(0, 6, 0).Month())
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
	ID, Volume, Group, Method, Tried string
	Time                             time.Time
	markers                          []string
	of                               *volume   // a later one may get its name
	writer                           container // the zero value unless an exclusive group has saved it
}

// listBackups returns those of the project's namespace, or of the volume with a name.
func (m *month) listBackups(name ...string) []backup {
	var list struct{ Backups []backup }
	m.read(&list, append([]string{"volume", "backups", "-n", m.project.namespace()}, name...)...)
	return list.Backups
}

func (b backup) is(other backup) bool { return b.ID == other.ID }

func (b backup) sharesStopWith(other backup) bool {
	return b.Method == "stop" && other.Method == "stop" && b.Group == other.Group && b.Time.Equal(other.Time)
}

// learnBackups notes the new backups, and returns their volumes. No marker may be written since they began.
func (m *month) learnBackups() (saved []*volume) {
	for _, b := range m.listBackups() {
		v := m.data.volumes[b.Volume]
		if slices.ContainsFunc(m.backups, b.is) {
			continue
		}
		if v == nil { // no service has written it
			m.backups = append(m.backups, b)
			continue
		}
		b.of = v
		b.writer = m.data.writers[groupID{m.project.namespace(), b.Group}]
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

// renameBackups notes that a restore has given a volume another name, which must find its backups.
func (m *month) renameBackups(from, to string) {
	for i, b := range m.backups {
		if b.Volume == from {
			m.backups[i].Volume = to
		}
	}
}

// newestBackup returns the zero value if the volume has none.
func (m *month) newestBackup(v *volume) backup {
	if backups := m.backupsOf(v); len(backups) > 0 {
		return backups[len(backups)-1]
	}
	return backup{}
}
