// Package certs parses certificates and keys as people save them, and checks a server's certificate as clients do.
// It has no clock, and only LoadPair reads files.
package certs

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"os"
	"strings"
)

// PEM is ASCII, so UTF-16 differs from it only by its mark and by zero bytes. Joined files have marks in the middle,
// and may lack the line end between them.
var repairs = strings.NewReplacer("\ufeff", "", "\xff\xfe", "", "\xfe\xff", "", "\x00", "", "\r\n", "\n", "\r", "\n")

// Normalize returns PEM text in the form that encoding/pem reads.
func Normalize(text []byte) []byte {
	return []byte(strings.ReplaceAll(repairs.Replace(string(text)), "----------BEGIN", "-----\n-----BEGIN"))
}

// ParsePair is tls.X509KeyPair with errors that name the usual mistakes.
func ParsePair(chain, key []byte) (tls.Certificate, error) {
	chain, key = Normalize(chain), Normalize(key)
	pair, err := tls.X509KeyPair(chain, key)
	if err == nil {
		return pair, nil
	}
	if bytes.Contains(key, []byte("ENCRYPTED")) {
		return pair, errors.New("the key is encrypted: remove its passphrase with openssl pkey -in KEY -out NEW")
	}
	if der := []byte{0x30, 0x82}; bytes.HasPrefix(chain, der) {
		return pair, errors.New("the certificate is binary (DER or PKCS #12): convert it to PEM")
	}
	for block, rest := pem.Decode(chain); block != nil; block, rest = pem.Decode(rest) {
		if _, err := tls.X509KeyPair(pem.EncodeToMemory(block), key); err == nil {
			return pair, errors.New("the chain is in the wrong order: put the key's certificate first, then its issuers")
		}
	}
	return pair, err
}

// LoadPair is ParsePair for the content of two files.
func LoadPair(certFile, keyFile string) (tls.Certificate, error) {
	chain, chainErr := os.ReadFile(certFile)
	key, keyErr := os.ReadFile(keyFile)
	if err := cmp.Or(chainErr, keyErr); err != nil {
		return tls.Certificate{}, err
	}
	return ParsePair(chain, key)
}
