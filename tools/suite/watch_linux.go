package main

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"path"

	"golang.org/x/sys/unix"
)

// watchFolders returns a function that ends the watch, and lists what was created in the folders meanwhile. The name of
// a folder ends in a slash. The kernel queues the events, so none can be late.
func watchFolders(folders []string) (func() ([]string, error), error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("watch the tree: %w", err)
	}
	watched := map[int32]string{}
	for _, folder := range folders {
		id, err := unix.InotifyAddWatch(fd, folder, unix.IN_CREATE|unix.IN_MOVED_TO)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("watch %s: %w", folder, err), unix.Close(fd))
		}
		watched[int32(id)] = folder
	}
	return func() ([]string, error) {
		created, err := readCreations(fd, watched)
		return created, errors.Join(err, unix.Close(fd))
	}, nil
}

func readCreations(fd int, watched map[int32]string) (created []string, _ error) {
	buffer := make([]byte, 64<<10)
	for {
		n, err := unix.Read(fd, buffer)
		if errors.Is(err, unix.EAGAIN) {
			return created, nil
		}
		if err != nil {
			return nil, err
		}
		for events := bytes.NewBuffer(buffer[:n]); events.Len() > 0; {
			var event unix.InotifyEvent
			if err := binary.Read(events, binary.NativeEndian, &event); err != nil {
				return nil, err
			}
			name := path.Join(watched[event.Wd], unix.ByteSliceToString(events.Next(int(event.Len))))
			switch {
			case event.Mask&unix.IN_Q_OVERFLOW != 0:
				return nil, errors.New("too many files were created in the tree meanwhile")
			case event.Mask&unix.IN_ISDIR != 0:
				name += "/"
			}
			created = append(created, name)
		}
	}
}
