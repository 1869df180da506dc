// Turns the form for a new service into the request that the daemon expects.
import type { Answer, ServiceWishes } from '@idunn/client';
import { looksSecret, splitWords } from '@idunn/client/words';
import { listIn, nameIn, textIn } from '../../components/typed.ts';

/** Reads what people paste: a clone or pull command, an address without its scheme, or the page of a branch. */
export function sourceOf(typed: string, isImage: boolean): Pick<ServiceWishes, 'origin' | 'branch'> {
  const text = typed.trim().replace(/^(?:git clone|docker pull|podman pull)\s+/, '');
  if (isImage) return { origin: text.replace(/^https:\/\/(?:hub\.docker\.com\/[r_]\/)?/, '') };
  const origin = /^[\w-]+(?:\.[\w-]+)+\//.test(text) ? `https://${text}` : text;
  const [, repository, branch] = /^(https:\/\/[^/]+\/[^/]+\/.+?)(?:\/-)?\/tree\/([^?#]+)/.exec(origin) ?? [];
  return repository && branch ? { origin: repository, branch } : { origin };
}

/**
 * Builds the request from the form. Empty fields are omitted, so the daemon guesses them. The daemon validates the
 * rest.
 */
export function wishesOf(form: FormData): Answer<ServiceWishes> {
  const text = (name: string): string => textIn(form, name);
  const filled = (...names: string[]): object =>
    Object.fromEntries(names.filter(text).map((name) => [name, /port$/i.test(name) ? Number(text(name)) : text(name)]));
  const isImage = text('from') === 'image';
  const read = variablesIn(form);
  if (!read.ok) return read;
  const given = read.value;

  // A value with a placeholder such as `{port}` is sent in `settings`, and not in `variables`.
  const slotted = given.filter(
    ({ value, secret }) => !isImage && !secret && /\{(?:port|host|state[^}]*)\}/.test(value),
  );
  const value: ServiceWishes = {
    ...sourceOf(text('origin'), isImage),
    ...filled('branch', 'directory', 'health', 'port', 'hostKey'),
    ...(text('target') && { target: nameIn(form, 'target') }),
    ...(isImage && { image: { ...filled('containerPort'), volume: listIn(form, 'volume') } }),
    ...(text('token') && { login: { ...filled('user'), token: text('token') } }),
    ...(form.has('sharedCredential') && { sharedCredential: true }),
    ...(text('start') && { start: splitWords(text('start')) }),
    ...(text('state') && { store: { kind: text('kind') === 'files' ? 'files' : 'sqlite', path: text('state') } }),
    settings: Object.fromEntries(slotted.map((one) => [one.name, one.value])),
    variables: given.filter((one) => !slotted.includes(one)),
  };
  return { ok: true, value };
}

export function variablesIn(form: FormData): Answer<NonNullable<ServiceWishes['variables']>> {
  const variables: NonNullable<ServiceWishes['variables']> = [];
  for (const field of form.keys()) {
    const [list, name] = field.split(':');
    if (list !== 'Variables' && list !== 'Secrets') continue;
    const read = name
      ? ({ ok: true, value: textIn(form, field) ? [{ name, value: textIn(form, field) }] : [] } as const)
      : readPasted(textIn(form, field), list);
    if (!read.ok) return read;
    // A field for one named variable may receive a URL with a password, so check whether its value looks secret.
    variables.push(
      ...read.value.map((one) => ({
        ...one,
        secret: list === 'Secrets' || (name !== undefined && looksSecret(name, one.value)),
      })),
    );
  }
  return { ok: true, value: variables };
}

function readPasted(text: string, field: string): Answer<{ name: string; value: string }[]> {
  const variables = [];
  for (const [at, line] of text.split('\n').entries()) {
    const [, name, , value = ''] = /^(?:export\s+)?(\w+)\s*=\s*(["']?)(.*?)\2(?:\s+#.*)?$/.exec(line.trim()) ?? [];
    const reason = `Line ${at + 1} of “${field}” is not NAME=value.`;
    if (name) variables.push({ name, value });
    else if (/^\s*[^#\s]/.test(line))
      return { ok: false, refusal: { code: 'request-invalid', reason, remedy: 'Correct it.' } };
  }
  return { ok: true, value: variables };
}
