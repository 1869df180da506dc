import type { TextOutput } from '../edge/environment.ts';
import { printLines } from '../render/print.ts';
import { widthOf } from '../render/table.ts';

/** The last lines of a terminal, which are redrawn in place. */
export interface LiveArea {
  /** Replaces the area's lines. `above` is printed before them, and stays. */
  draw(lines: readonly string[], above?: readonly string[]): void;
}

export function liveArea(out: TextOutput): LiveArea {
  let drawn: readonly string[] = [];
  return {
    draw(lines, above = []) {
      if (above.length === 0 && lines.join() === drawn.join()) return;
      // Count screen rows at the current width, because long lines wrap, and wrap further if the window was narrowed.
      const height = drawn.reduce((sum, line) => sum + Math.max(1, Math.ceil(widthOf(line) / out.columns)), 0);
      // Start with `\r`, because an echoed Ctrl-C moves the cursor to the right. Write a space before erasing, because
      // tmux scrolls if erasing begins in the first column of the top row.
      if (height > 0) out.write(`\r\u001b[${height}A \u001b[J\r`);
      printLines(out, [...above, ...lines]);
      drawn = lines;
    },
  };
}
