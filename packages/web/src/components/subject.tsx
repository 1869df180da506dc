import { Link } from 'wouter';
import { useLive } from '../live/index.ts';

export const WHOLE_FLEET = '_fleet';

/** Shows the subject of an incident or a history entry. It is a link if the subject is a service on this machine. */
export function Subject({ name }: { readonly name: string }) {
  // Every replica after the first is recorded as TARGET~N, so strip that suffix to get the service.
  const target = name.replace(/~\d+$/, '');
  const isHere = useLive((live) => live.target(target) !== null);
  if (isHere) return <Link href={`/services/${target}`}>{name}</Link>;
  return name === WHOLE_FLEET ? 'the server' : name;
}
