import { useCallback, useState } from "react";

/** useOnScreen returns a ref, and whether its element is on the screen. A long table reads only what can be seen. */
export function useOnScreen() {
  const [onScreen, setOnScreen] = useState(false);
  const ref = useCallback((element: HTMLElement) => {
    const observer = new IntersectionObserver((entries) => setOnScreen(entries.at(-1)?.isIntersecting ?? false));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return [ref, onScreen] as const;
}
