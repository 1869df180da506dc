import { CALLS, type CallName, type ShapeName } from '@idunn/schemas/calls';
import { fieldsOf } from '../../access/api/requester.ts';
import { shapeOf } from '../../access/api/serve.ts';

/**
 * These calls are never forwarded. They name a service, but concern the files or the page of the machine that was
 * asked.
 */
const LOCAL: ReadonlySet<CallName> = new Set([
  'adopt',
  'draftService',
  'addService',
  'deleteService',
  'takeBuild',
  'changeStaging',
  'makeLink',
]);

/**
 * The services that a request is about, or the id of a transaction, batch, command or package. It reads only the names
 * of fields, so a new call that has a `target` is forwarded too. Empty for a request to the machine itself.
 */
export function subjectsOf(
  name: CallName,
  request: Readonly<Record<'params' | 'query' | 'body', unknown>>,
): readonly string[] {
  const params = fieldsOf(request.params);
  const query = declaredFields(CALLS[name].query, request.query);
  const body = declaredFields(CALLS[name].body, request.body);
  // A freeze is not forwarded, because it reaches every member through the bucket.
  if (LOCAL.has(name) || (name === 'setStop' && body['kind'] === 'freeze')) return [];
  if (name === 'askRegion')
    return toSubjects(body['action'] === 'back-up' || body['action'] === 'confirm-site' ? [body['service']] : []);
  if (Array.isArray(body['targets'])) return toSubjects(body['targets'].map((entry) => fieldsOf(entry)['target']));
  const inPath = params['target'] ?? params['id'] ?? params['run'];
  const inBody = body['target'] ?? body['transaction'] ?? body['digest'];
  return toSubjects([inPath ?? inBody ?? query['transaction'] ?? query['target'] ?? query['subject']]);
}

/** Only the fields that the call's handler reads. A stray `?target=` must not send a call to another machine. */
const declaredFields = (shape: ShapeName | 'bytes' | null, given: unknown): Record<string, unknown> =>
  shape === null || shape === 'bytes' ? {} : fieldsOf(shapeOf(shape).safeParse(given).data);

/** Keeps the strings, and shortens an incarnation (SERVICE@sha256:…) to its service. */
const toSubjects = (values: readonly unknown[]): string[] =>
  values.flatMap((value) => (typeof value === 'string' ? value.replace(/@sha256:.*/, '') : []));
