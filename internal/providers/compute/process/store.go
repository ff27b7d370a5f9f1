package process

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"uuid"

	"github.com/asctl/as/internal/providers"
)

// openStore reads the store's id, or creates it. Nodes that start at the same moment agree, because only the first can
// link its complete file into place.
func openStore(p paths) (string, error) {
	id, err := readStore(p)
	if !errors.Is(err, fs.ErrNotExist) {
		return id, err
	}
	temporary, err := os.CreateTemp(p.internal(), ".new-store-")
	if err != nil {
		return "", fmt.Errorf("make the store id: %w", err)
	}
	defer func() { _ = os.Remove(temporary.Name()) }()
	_, err = temporary.WriteString(uuid.New().String() + "\n")
	// This file must survive a power failure: without it, the directory looks like an empty one.
	if err := errors.Join(err, temporary.Sync(), temporary.Close()); err != nil {
		return "", fmt.Errorf("make the store id: %w", err)
	}
	if err := os.Link(temporary.Name(), p.store()); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", fmt.Errorf("make the store id: %w", err)
	}
	return readStore(p)
}

func readStore(p paths) (string, error) {
	content, err := os.ReadFile(p.store())
	if err != nil {
		return "", fmt.Errorf("read the store id: %w", err)
	}
	id := strings.TrimSpace(string(content))
	if _, err := uuid.Parse(id); err != nil {
		return "", fmt.Errorf("read the store id in %s: %w", p.store(), err)
	}
	return id, nil
}

// checkStore returns an error unless the directory is still the one that was opened. In a directory that was unmounted
// or emptied, every machine would look missing.
func (p *Provider) checkStore() error {
	id, err := readStore(p.paths)
	if err != nil {
		return providers.Errorf(providers.Unavailable, "instance directory %s: %w", string(p.paths), err)
	}
	if id != p.storeID {
		return providers.Errorf(providers.Unavailable,
			"instance directory %s is another store now: %s, was %s", string(p.paths), id, p.storeID)
	}
	return nil
}
