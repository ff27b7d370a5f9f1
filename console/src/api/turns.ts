/** At most this many reads of a table's cells are under way, so that other requests find a free connection. */
const concurrent = 2;
const waiting: (() => void)[] = [];
let running = 0;

/** inTurn starts a read when it is its turn. One that was cancelled meanwhile does not start. */
export async function inTurn<T>(signal: AbortSignal, read: () => Promise<T>): Promise<T> {
  if (running < concurrent) running++;
  else await new Promise<void>((start) => waiting.push(start));
  try {
    signal.throwIfAborted();
    return await read();
  } finally {
    const next = waiting.shift();
    if (next) next();
    else running--;
  }
}
