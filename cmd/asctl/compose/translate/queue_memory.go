package translate

// reserveMemory raises the worker's memory limit by what the check and the wrapper need, as they run in its container.
func (w *worker) reserveMemory() {
	c := w.Configuration
	share := w.library.memoryMiB
	if c.MemoryMib == 0 || share == 0 {
		return
	}
	key := at("mem_limit")
	if w.compose.MemLimit == 0 {
		key = at("deploy", "resources", "limits", "memory")
	}
	c.MemoryMib = min(c.MemoryMib+share, maxResource)
	w.warn(key, "its memory limit becomes %d MiB: x-as.queue adds %d MiB for the processes that check and stop the worker",
		c.MemoryMib, share)
}
