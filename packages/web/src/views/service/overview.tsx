import { LastBackup } from '../backups/last-backup.tsx';
import { Jobs } from '../jobs/jobs.tsx';
import { Servers } from '../servers/servers.tsx';
import { Recent } from '../timeline/recent.tsx';
import type { TabProps } from './bits.tsx';

export default function Overview(props: TabProps) {
  return (
    <>
      <Recent {...props} />
      <LastBackup {...props} />
      <Servers {...props} />
      <Jobs {...props} />
    </>
  );
}
