package configfile

import (
	"bytes"
	"errors"
	"io"

	"go.yaml.in/yaml/v4"
)

// CheckOneDocument returns an error if anything but comments follows the first document, which is all that
// yaml.Unmarshal reads.
func CheckOneDocument(text []byte) error {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for n := 0; ; n++ { // ends with the text
		var document yaml.Node
		switch err := decoder.Decode(&document); {
		case errors.Is(err, io.EOF):
			return nil
		case n == 0 && err != nil:
			return err
		case err != nil, n > 0 && document.Content[0].Tag != "!!null":
			return errors.New("the file has a second document, which is not read: remove the --- before it")
		}
	}
}
