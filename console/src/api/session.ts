import { Store } from "./store";

const signOutKey = "as-sign-out";

function lastSignOut(): string {
  try {
    return localStorage.getItem(signOutKey) ?? "";
  } catch {
    return ""; // the browser allows no storage
  }
}

// A token's key has the last sign-out in it, so a tab that has slept through one finds no token.
let since = lastSignOut();
const key = () => `as-token${since}`;

// No cookie: cookies ignore ports, so they would reach the instances behind a pool on the same host.
function stored(): string {
  try {
    return sessionStorage.getItem(key()) ?? localStorage.getItem(key()) ?? "";
  } catch {
    return "";
  }
}

function store(token: string, remember: boolean): void {
  try {
    sessionStorage.clear();
    localStorage.removeItem(key());
    if (token) (remember ? localStorage : sessionStorage).setItem(key(), token);
  } catch {
    // The token lasts as long as the page.
  }
}

/** While `locked`, no request is sent: 30 wrong tokens lock the address out. `why` is the node's refusal of a token. */
export const session = new Store({ token: stored(), locked: false, why: "" });

export function signIn(token: string, remember: boolean): void {
  store(token, remember);
  session.set({ token, locked: false, why: "" });
}

/** endSession ends the session of this tab. */
export function endSession(why = ""): void {
  if (session.value.locked) return;
  if (stored() === session.value.token) store("", false); // another tab may have remembered a newer one
  session.set({ token: "", locked: true, why });
}

/** signOut ends the sessions of all tabs, whichever token they have. */
export function signOut(): void {
  endSession();
  try {
    localStorage.setItem(signOutKey, String(Date.now()));
  } catch {
    // Without storage, the tabs know nothing of each other.
  }
  followSignOut();
}

/** followSignOut ends this tab's session if any tab has signed out since it began. */
export function followSignOut(): void {
  if (since === lastSignOut()) return;
  store("", false);
  since = lastSignOut();
  if (session.value.token) endSession();
}
