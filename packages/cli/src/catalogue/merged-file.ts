// The file in which a person resolves a template's conflicts. It names the change that it holds, because the template
// may change again meanwhile. That newer change would otherwise be lost, and count as the person's own edit.

const MARKED_LINE = /^\uFEFF?# idunn-merge=(\S+).*\r?\n/m;

export const withOffer = (merged: string, offer: string): string =>
  `# idunn-merge=${offer} Keep this line: it names the template's change.\n${merged}`;

/** A file without the line, such as one that was written by hand, has no `offer`. */
export function splitOffer(file: string): { readonly text: string; readonly offer?: string } {
  const offer = MARKED_LINE.exec(file)?.[1];
  return offer === undefined ? { text: file } : { text: file.replace(MARKED_LINE, ''), offer };
}
