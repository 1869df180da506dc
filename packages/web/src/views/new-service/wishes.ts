import type { ServiceWishes } from '@idunn/client';

/** The form's values. Empty fields are left for the daemon to guess, and it validates the others. */
export function wishesOf(form: FormData): ServiceWishes {
  const text = (name: string): string => ((form.get(name) as string | null) ?? '').trim();
  const named = ['branch', 'directory', 'target', 'health'].flatMap((name) => (text(name) ? [[name, text(name)]] : []));
  const words = [...text('start').matchAll(/(?:"[^"]*"|'[^']*'|\S)+/g)];
  const lines = text('settings').split(/\s*\n\s*/);
  return {
    origin: text('origin'),
    ...(Object.fromEntries(named) as Partial<ServiceWishes>),
    ...(text('port') && { port: Number(text('port')) }),
    ...(text('start') && { start: words.map(([word]) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2')) }),
    ...(text('state') && { store: { kind: text('kind') === 'files' ? 'files' : 'sqlite', path: text('state') } }),
    ...(text('settings') && {
      settings: Object.fromEntries(
        lines.map((line) => [line.split('=')[0]?.trim() ?? '', /=\s*(.*)/.exec(line)?.[1] ?? '']),
      ),
    }),
  };
}
