import { readFileSync } from "node:fs";
import { defineConfig, type Plugin } from "vite";

// Vite collects the licenses of scripts only.
const fontLicense: Plugin = {
  name: "font-license",
  generateBundle() {
    const source = readFileSync("node_modules/@fontsource/ibm-plex-sans/LICENSE", "utf8");
    this.emitFile({ type: "asset", fileName: "font-license.txt", source });
  },
};

export default defineConfig({
  base: "/ui/",
  plugins: [fontLicense],
  // `npx vite` serves the sources in front of `asserver --dev`.
  server: { proxy: { "/v1": "http://127.0.0.1:7480" } },
  build: {
    outDir: "../internal/rpc/console/dist",
    emptyOutDir: true,
    // The content security policy allows neither inline scripts nor data: URLs.
    assetsInlineLimit: 0,
    modulePreload: false,
    license: { fileName: "licenses.txt" },
    rolldownOptions: {
      // The bundle is committed, so its names are stable. Browsers revalidate it by ETag.
      output: { entryFileNames: "console.js", assetFileNames: "[name][extname]" },
      // "use client" in libraries is for servers that render React.
      onLog: (level, log, write) => log.code === "MODULE_LEVEL_DIRECTIVE" || write(level, log),
    },
  },
});
