// An editor hides the terminal, so Idunn repeats an error as comments in the text.
import type { Fault, RefusalAnswer } from '@idunn/client';

const MARK = '#idunn> ';

export const withoutAnnotations = (text: string): string => text.replaceAll(/^#idunn>.*(?:\n|$)/gm, '');

const commentOf = (message: string): string[] => message.split('\n').map((line) => MARK + line);

/** Puts the refusal at the top, and each fault of `file` below its line. */
export function annotated(text: string, file: string, { reason, remedy, detail }: RefusalAnswer): string {
  const { faults = [] } = Object(detail) as { faults?: readonly Fault[] };
  const problems = faults.length > 0 ? faults.map(({ message }) => message) : [reason, remedy];
  const lines = text.split('\n');
  const marked = lines.flatMap((line, index) => {
    const here = faults.filter((fault) => fault.file === file && fault.line === index + 1);
    return [line, ...here.flatMap(({ message }) => commentOf(`^ ${message}`))];
  });
  return [...['Not saved yet. Idunn removes these comments.', ...problems].flatMap(commentOf), ...marked].join('\n');
}
