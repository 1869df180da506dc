import { Link } from 'wouter';
import { useLive } from '../live/index.ts';

export const WHOLE_FLEET = '_fleet';

/** What an incident or an entry is about; a link if this machine has such a service. */
export function Subject({ name }: { readonly name: string }) {
  // A further replica has the record TARGET~N.
  const target = name.replace(/~\d+$/, '');
  const isHere = useLive((live) => live.target(target) !== null);
  if (isHere) return <Link href={`/services/${target}`}>{name}</Link>;
  return name === WHOLE_FLEET ? 'the server' : name;
}
