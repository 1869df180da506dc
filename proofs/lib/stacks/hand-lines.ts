import { globSync, readFileSync, statSync } from 'node:fs';

/** Counts the lines that are added to or deleted from the files of some glob patterns, except by a command. */
export function watchHandLines(patterns: readonly string[]) {
  const linesNow = (): string[] =>
    globSync(patterns)
      .filter((file) => statSync(file).isFile())
      .flatMap((file) =>
        readFileSync(file, 'utf8')
          .split('\n')
          .flatMap((line) => (line === '' ? [] : `${file}: ${line}`)),
      );
  let known = linesNow();
  let count = 0;
  return {
    count: () => count,
    async around<T>(command: () => Promise<T>): Promise<T> {
      for (const line of linesNow()) {
        const at = known.indexOf(line);
        if (at === -1) count += 1;
        else known.splice(at, 1);
      }
      count += known.length;
      const result = await command();
      known = linesNow();
      return result;
    },
  };
}
