package setup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/asctl/as/internal/trust/secret/restic"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

const (
	createPassword action = "create the password of the backups"
	saveBackups    action = "save the settings of the backups"
	testBackups    action = "test the backup repository"
)

// The files of the backups in a cluster's directory. The nodes get the last two.
const (
	backupFile      = "backup.yaml"
	passwordFile    = "backup-password"
	credentialsFile = "backup-credentials"
)

// Backups are the flags of the backup repository. A zero field was not given.
type Backups struct {
	// Location is restic's name of the repository, or None.
	Location string
	// Credentials are restic's variables, as the text of a file.
	Credentials []byte
	// Options are restic's extended options, separated by commas, or None.
	Options string
}

// backupRecord is the content of backupFile.
type backupRecord struct {
	Location string `yaml:"repository,omitempty"`
	Options  string `yaml:"options,omitempty"`
	// Tested has the locations that have passed a test. None of them is created again, since a cluster would take the empty
	// repository as proof that there is nothing to restore.
	Tested []string `yaml:"tested,omitempty"`
}

func (r backupRecord) hasWorked() bool { return slices.Contains(r.Tested, r.Location) }

// repository is the backup repository that the nodes are to have.
type repository struct {
	// location is empty if there is none.
	location              string
	options               string
	credentials, password []byte

	saved backupRecord
	// result is set once it has passed this run's test.
	result *pb.TestBackupRepositoryResponse
	// removalErr is set if only the removal of a snapshot has failed. The result is then empty.
	removalErr error
}

// readRepository combines the flags with what the cluster's directory remembers.
func (u *up) readRepository() error {
	r := &u.repository
	savedCredentials, err := u.dir.read(credentialsFile)
	if err = cmp.Or(err, u.dir.readWholeYAML(backupFile, &r.saved)); err != nil {
		return err
	}
	if u.Backups.Location != None {
		r.location = cmp.Or(u.Backups.Location, r.saved.Location)
	}
	if r.location == "" {
		u.needsBackups = r.saved.Location != ""
		if u.Backups.Credentials != nil {
			return errors.New("--backup-credentials needs a repository: give it with --backup-to")
		}
		if u.Backups.Options != "" && u.Backups.Options != None {
			return errors.New("--backup-options needs a repository: give it with --backup-to")
		}
		return nil
	}
	if err := restic.CheckLocation(r.location); err != nil {
		return fmt.Errorf("--backup-to: %w", err)
	}
	if err := cmp.Or(u.chooseCredentials(savedCredentials), u.chooseOptions()); err != nil {
		return err
	}
	// Settings that have worked stay in the directory until the new ones have passed the test.
	differs := r.location != r.saved.Location || r.options != r.saved.Options || !bytes.Equal(r.credentials, savedCredentials)
	u.needsBackups = differs && !r.saved.hasWorked()
	return u.readPassword()
}

func (u *up) chooseOptions() error {
	r := &u.repository
	if u.Backups.Options != None {
		r.options = cmp.Or(u.Backups.Options, r.saved.Options)
	}
	if _, err := restic.ParseOptions(r.location, r.options); err != nil {
		return fmt.Errorf("--backup-options: %w; to have no options, give --backup-options none", err)
	}
	return nil
}

func (u *up) chooseCredentials(saved []byte) error {
	r := &u.repository
	source := "--backup-credentials"
	switch {
	case u.Backups.Credentials != nil:
		r.credentials = u.Backups.Credentials
	case saved != nil:
		r.credentials = saved
		source = u.dir.path(credentialsFile)
	case strings.HasPrefix(r.location, "rest:"): // the only kind of server that may admit anyone
		return nil
	default:
		return fmt.Errorf("%s needs credentials: run cluster up with --backup-credentials FILE, "+
			"which has lines such as AWS_ACCESS_KEY_ID=VALUE", r.location)
	}
	if _, err := restic.ParseCredentials(string(r.credentials)); err != nil {
		return fmt.Errorf("%s: %w", source, err)
	}
	return nil
}

func (u *up) readPassword() (err error) {
	r := &u.repository
	r.password, err = u.dir.read(passwordFile)
	if err != nil {
		return err
	}
	u.needsPassword = len(bytes.TrimSpace(r.password)) == 0
	hadPassword := r.saved.Location != "" || len(r.saved.Tested) > 0
	if u.needsPassword && hadPassword {
		return u.lostPasswordError()
	}
	return nil
}

func (u *up) lostPasswordError() error {
	return fmt.Errorf("%s is missing or empty, and no backup can be read without it: put it back from your copy of the "+
		"directory, or from /etc/as of a node. If it is lost, write a new password there, and give another --backup-to",
		u.dir.path(passwordFile))
}

func (u *up) createPassword() error {
	u.repository.password = []byte(rand.Text() + "\n")
	return u.dir.write(passwordFile, u.repository.password)
}

func (u *up) saveRepository() error {
	r := &u.repository
	if r.credentials != nil {
		if err := u.dir.write(credentialsFile, r.credentials); err != nil {
			return err
		}
	}
	record := backupRecord{Location: r.location, Options: r.options, Tested: r.saved.Tested}
	if r.result != nil && !record.hasWorked() {
		record.Tested = append(record.Tested, r.location)
	}
	return u.dir.writeYAML(backupFile, record)
}

// addKeys adds the repository to a node's settings, and returns the files that they name.
func (r *repository) addKeys(settings mapping) map[string][]byte {
	if r.location == "" {
		return nil
	}
	settings["backup-repository"] = r.location
	if r.options != "" {
		settings["backup-options"] = r.options
	}
	settings["backup-password"] = mapping{"file": passwordFile}
	files := map[string][]byte{passwordFile: r.password}
	if r.credentials != nil {
		settings["backup-credentials"] = mapping{"file": credentialsFile}
		files[credentialsFile] = r.credentials
	}
	return files
}

// compareRepository keeps an outdated copy of the directory from turning off a node's backups, or replacing their password.
func (u *up) compareRepository(n *node) error {
	var written struct {
		Location string `yaml:"backup-repository"`
		Options  string `yaml:"backup-options"`
	}
	_ = yaml.Unmarshal([]byte(n.facts[writtenFile]), &written) // a new node has no file
	r := &u.repository
	switch {
	case written.Location == "":
		return nil
	case written.Location != r.location && u.Backups.Location == "":
		return fmt.Errorf("it has --backup-to %s, unlike %s: get the current copy of that directory, "+
			"or run cluster up with the --backup-to that you want", written.Location, u.dir.path(backupFile))
	case written.Options != r.options && u.Backups.Location == "" && u.Backups.Options == "":
		return fmt.Errorf("it has --backup-options %s, unlike %s: get the current copy of that directory, "+
			"or run cluster up with the --backup-options that you want", cmp.Or(written.Options, None), u.dir.path(backupFile))
	}
	password, err := u.dir.read(passwordFile) // also if backups are turned off, which removes the node's copy
	if len(bytes.TrimSpace(password)) == 0 {
		return cmp.Or(err, u.lostPasswordError())
	}
	hasPassword := strings.Contains(n.facts["checksums"], "./"+passwordFile)
	n.dropsPassword = hasPassword && !n.hasFiles(map[string][]byte{passwordFile: password})
	return nil
}

// testRepository has a host read and write the repository, and remembers the settings if that works.
func (u *up) testRepository(ctx context.Context) error {
	r := &u.repository
	if r.location == "" {
		return nil
	}
	return u.take("cluster "+u.Name, testBackups, func() (err error) {
		request := &pb.TestBackupRepositoryRequest{Create: !slices.Contains(r.saved.Tested, r.location)}
		r.result, err = pb.NewBackupServiceClient(u.conn).TestBackupRepository(ctx, request)
		if err != nil && strings.Contains(err.Error(), restic.RemovalFailed) {
			r.result = &pb.TestBackupRepositoryResponse{}
			r.removalErr = err
		} else if err != nil {
			return fmt.Errorf("%w\n%s", err, u.repositoryAdvice())
		}
		return u.saveRepository()
	})
}

func (u *up) repositoryAdvice() string {
	advice := "The cluster runs, but saves nothing, and new volumes may wait. Correct the bucket, --backup-to, " +
		"--backup-options, --backup-credentials or " + u.dir.path(passwordFile) + ", and run this again"
	hasFlags := u.Backups.Location != "" || u.Backups.Options != "" || u.Backups.Credentials != nil
	if saved := u.repository.saved; hasFlags && saved.hasWorked() {
		advice += "\nTo return to the settings that have worked, give only --backup-to " + saved.Location
	}
	return advice
}

// describeRepository says what the test has found.
func (u *up) describeRepository() {
	r := &u.repository
	switch {
	case r.location == "":
		u.Print("Volumes  have no backups: run this again with --backup-to and --backup-credentials")
	case r.result == nil: // the error follows
	case r.removalErr != nil:
		u.Print("warning: %v; correct that in %s, and run asctl cluster test-backups", r.removalErr, r.location)
	case !r.result.Created:
		u.Print("Volumes  are saved to %s; backups found there: %d", r.location, r.result.Backups)
	default:
		u.Print("Volumes  are saved to %s, a new and empty repository", r.location)
		if len(r.saved.Tested) > 0 {
			u.Print("warning: the cluster does not see the earlier backups in %s, so a lost volume can start empty",
				strings.Join(r.saved.Tested, " and "))
		}
	}
}
