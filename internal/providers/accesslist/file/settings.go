package file

import (
	"errors"
	"fmt"
	"time"

	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/leaderfile"
)

// Settings are the keys of a provider of type "file". It keeps each access list in a text file, from which a firewall, a
// proxy or a database reads it: `LIST.txt` has a line `address # instance` for each instance.
//
//	files: {type: file, directory: var/access, reload-command: "systemctl reload nginx"}
type Settings struct {
	// Directory of the lists. Required.
	Directory string `json:"-" yaml:"directory,path"`
	// Shell command that is run after each change, with the name and the file of the list in AS_LIST and AS_LIST_FILE.
	ReloadCommand string `json:"reload-command,omitempty"`
	// Settings of access lists by name. A list needs no entry.
	Lists map[string]List `json:"lists,omitempty"`

	// ReloadTimeout bounds the command; 0: 10 s. It is not a key of the file.
	ReloadTimeout time.Duration `json:"-"`
}

// List is the settings of one list.
type List struct {
	// Namespaces whose groups may join the list. Not set: all.
	Namespaces []string `json:"namespaces,omitempty"`
}

// Validate implements providers.Settings.
func (s *Settings) Validate(int) (errs []error) {
	if s.Directory == "" {
		errs = append(errs, errors.New("directory: required"))
	}
	if s.ReloadTimeout < 0 {
		errs = append(errs, fmt.Errorf("reload-timeout: %s must not be negative", s.ReloadTimeout))
	}
	return errs
}

// Open implements providers.Settings. It makes the directory if it is missing.
func (s *Settings) Open(providers.Dependencies) (providers.AccessList, error) {
	files, err := leaderfile.Open(leaderfile.Store{
		Kind: "access list", Directory: s.Directory, Ending: ".txt",
		ReloadCommand: s.ReloadCommand, ReloadTimeout: s.ReloadTimeout,
		NameVariable: "AS_LIST", FileVariable: "AS_LIST_FILE",
	})
	if err != nil {
		return nil, err
	}
	return &Lists{files}, nil
}
