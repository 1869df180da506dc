import { Link, useRoute, useSearchParams } from 'wouter';
import { useTargetNames } from '../live/index.ts';
import { mayOperate, useSession } from '../session.ts';
import type { Shortcut } from './shortcuts.ts';

/**
 * Links to the tab that has a form for a command. If no service is named or shown, it uses the first service. That
 * suits off-site backups, which belong to the whole server.
 */
export function PageShortcut({ title, target }: Shortcut) {
  const [, shown] = useRoute('/services/:target');
  const [search] = useSearchParams();
  const all = useTargetNames();
  const isAdmin = mayOperate(useSession());
  const [service = '', tab] = [target ?? shown?.target ?? all[0], title.toLowerCase()];
  if (!isAdmin || !all.includes(service) || search.get('tab') === tab) return null;
  return (
    <>
      {' '}
      <Link href={`/services/${service}?tab=${tab}`}>Open {title}</Link>
    </>
  );
}
