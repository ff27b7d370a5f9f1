package server

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"
	"unicode"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/trust/secret"
	"github.com/asctl/as/internal/trust/secret/restic"
)

// Repository is the restic repository that gets the backups of volumes and of the state.
type Repository struct {
	// Location is empty if there is none.
	Location string
	Password secret.Source
	// Credentials is zero for a repository that needs none.
	Credentials secret.Source
	// Image has restic and a shell.
	Image string
	// Options are restic's extended options, separated by commas.
	Options string
	// OutageTimeout is how long a backup or a restore waits for a repository that has stopped working.
	OutageTimeout time.Duration
}

const (
	defaultResticImage   = "restic/restic:0.18.1"
	defaultOutageTimeout = 5 * time.Minute
	// maxOutageTimeout and restic's longest pause stay below the 10 minutes for which a dump may stand still.
	maxOutageTimeout = 8 * time.Minute
)

var imagePattern = regexp.MustCompile(`^[\w\[][\w.:/@\]-]*$`)

// checkRepository checks the settings of the repository, and reads their files. It does not contact the repository.
func (c *Config) checkRepository() error {
	r := c.Repository
	hasPassword := r.Password != secret.Source{}
	hasCredentials := r.Credentials != secret.Source{}
	if r.Location == "" {
		if hasPassword || hasCredentials || r.Options != "" {
			return errors.New("backup-repository: required with backup-password, backup-credentials or backup-options")
		}
		return nil
	}
	if err := restic.CheckLocation(r.Location); err != nil {
		return fmt.Errorf("backup-repository: %w", err)
	}
	if !imagePattern.MatchString(r.Image) {
		return fmt.Errorf("backup-restic-image: %q must name an image, such as %s", r.Image, defaultResticImage)
	}
	if r.OutageTimeout < 0 || r.OutageTimeout > maxOutageTimeout {
		return fmt.Errorf("backup-outage-timeout: is %s, and must be from 0s to %s", r.OutageTimeout, maxOutageTimeout)
	}
	if !hasPassword {
		return errors.New("backup-password: required with backup-repository, whose data it encrypts")
	}
	_, err := c.repositorySettings()
	return err
}

// repositorySettings reads the password and the credentials as they are now, so a change needs no restart.
func (c *Config) repositorySettings() (providers.RepositorySettings, error) {
	password, err := c.Repository.readPassword()
	if err != nil {
		return providers.RepositorySettings{}, fmt.Errorf("backup-password: %w", err)
	}
	credentials, err := c.Repository.readCredentials()
	if err != nil {
		return providers.RepositorySettings{}, fmt.Errorf("backup-credentials: %w", err)
	}
	options, err := restic.ParseOptions(c.Repository.Location, c.Repository.Options)
	if err != nil {
		return providers.RepositorySettings{}, fmt.Errorf("backup-options: %w", err)
	}
	return providers.RepositorySettings{
		Location: c.Repository.Location, Password: password, Credentials: credentials, Image: c.Repository.Image,
		Options: options, OutageTimeout: c.Repository.OutageTimeout,
	}, nil
}

// readPassword drops a byte order mark and surrounding space, as restic's --password-file does.
func (r Repository) readPassword() (string, error) {
	text, err := r.Password.Read()
	if err != nil {
		return "", err
	}
	password := strings.TrimSpace(strings.TrimPrefix(text, "\ufeff"))
	if password == "" || strings.ContainsFunc(password, unicode.IsControl) {
		return "", fmt.Errorf("%s must have the password, as one line of UTF-8", r.Password)
	}
	return password, nil
}

func (r Repository) readCredentials() ([]string, error) {
	if r.Credentials == (secret.Source{}) {
		return nil, nil
	}
	text, err := r.Credentials.Read()
	if err != nil {
		return nil, err
	}
	variables, err := restic.ParseCredentials(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Credentials, err)
	}
	return variables, nil
}
