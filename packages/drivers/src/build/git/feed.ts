/** A queue of input lines for a program. Lines can be added while the program already answers the earlier ones. */
export class Feed implements AsyncIterable<string> {
  #lines: string[] = [];
  #ended = false;
  #wake: () => void = () => undefined;

  add(line: string): void {
    this.#lines.push(`${line}\n`);
    this.#wake();
  }

  end(): void {
    this.#ended = true;
    this.#wake();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<string> {
    for (;;) {
      const lines = this.#lines.splice(0).join('');
      if (lines !== '') yield lines;
      else if (this.#ended) return;
      else
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
    }
  }
}
