import "./main.css";

const parts = {
  cart: () => import("./cart.js"),
  search: () => import("./search.js"),
  help: () => import("./help.js"),
};

window.script = "@VERSION@";
window.loadPart = async (name) => (await parts[name]()).default;
