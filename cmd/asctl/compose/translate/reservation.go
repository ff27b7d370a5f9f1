package translate

import "slices"

// memoryReservation returns the MiB that the files reserve for a container without a limit, or 0. It refuses no value,
// since earlier releases accept all.
func (s *service) memoryReservation() int32 {
	size := s.compose.MemReservation
	key := at("mem_reservation")
	if d := s.compose.Deploy; d != nil && d.Resources.Reservations != nil && d.Resources.Reservations.MemoryBytes != 0 {
		size = d.Resources.Reservations.MemoryBytes
		key = at("deploy", "resources", "reservations", "memory")
	}
	limit := int64(s.Configuration.MemoryMib)
	switch {
	case size == 0, slices.Contains(s.GroupPaths, "memory_reservation_mib"):
	case size < minMemoryMiB<<20 || size>>20 >= maxResource:
		s.warn(key, "a memory reservation of %d bytes is out of range, and is ignored: write a size such as 512m", size)
	case limit > 0 && int64(size) > limit<<20:
		s.warn(key, "the memory reservation is above the limit of %d MiB, and is ignored: AS reserves the limit", limit)
	case limit == 0 && !s.Once:
		return s.mebibytes(key, size)
	}
	return 0
}
