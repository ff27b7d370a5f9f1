window.script = "@VERSION@";
window.loadPart = async (name) => (await import(document.body.dataset[name])).default;
