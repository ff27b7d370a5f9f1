package libvirt

import (
	"errors"
	"net"
	"slices"
	"syscall"

	"github.com/digitalocean/go-libvirt"

	"github.com/asctl/as/internal/providers"
)

// hasCode reports whether libvirt returned one of the codes.
func hasCode(err error, codes ...libvirt.ErrorNumber) bool {
	e, ok := errors.AsType[libvirt.Error](err)
	return ok && slices.Contains(codes, libvirt.ErrorNumber(e.Code))
}

// alreadyExists reports whether something else has the name. The code is also that of other failures, so the caller
// looks for what has the name.
func alreadyExists(err error) bool {
	return hasCode(err, libvirt.ErrOperationFailed, libvirt.ErrDomExist, libvirt.ErrStorageVolExist)
}

// connectionFailed reports whether a call failed because its connection did. go-libvirt may still report the
// connection as open then.
func connectionFailed(err error) bool {
	_, isOfSocket := errors.AsType[*net.OpError](err)
	return isOfSocket || errors.Is(err, libvirt.ErrInterrupted) || errors.Is(err, syscall.EINVAL)
}

// classOf returns the class of an error of a call. Errors that say nothing about the cause may be about a call that has
// taken effect.
func classOf(err error) providers.Class {
	switch {
	case errors.Is(err, syscall.EINVAL): // the connection was lost before the call
		return providers.Unavailable
	case hasCode(err, libvirt.ErrNoDomain, libvirt.ErrNoStorageVol):
		return providers.NotFound
	case hasCode(err, libvirt.ErrNoStoragePool, libvirt.ErrNoNetwork, libvirt.ErrXMLError, libvirt.ErrXMLDetail,
		libvirt.ErrXMLInvalidSchema, libvirt.ErrConfigUnsupported, libvirt.ErrInvalidArg):
		return providers.InvalidConfiguration
	case hasCode(err, libvirt.ErrAuthFailed, libvirt.ErrAuthCancelled, libvirt.ErrAuthUnavailable, libvirt.ErrAccessDenied,
		libvirt.ErrOperationDenied):
		return providers.Unauthorized
	}
	return providers.UnknownOutcome
}
