import { containersIn } from '@idunn/client/words';
import { Link, useSearchParams } from 'wouter';
import { Empty } from '../../components/empty.tsx';
import { mayOperate, useSession } from '../../session.ts';
import { LastBackup } from '../backups/last-backup.tsx';
import { TemplateCard } from '../catalogue/template-card.tsx';
import { Charts } from '../charts/charts.tsx';
import { isNotUp } from '../fleet/order.ts';
import { Jobs } from '../jobs/jobs.tsx';
import { DeleteService } from '../new-service/delete-service.tsx';
import { Databases } from '../servers/database.tsx';
import { Servers } from '../servers/servers.tsx';
import { Current, Recent, useRecent } from '../timeline/recent.tsx';
import { Batches } from './batches.tsx';
import type { TabProps } from './bits.tsx';
import { Containers } from './containers.tsx';
import { Rollout } from './rollout.tsx';

export default function Overview(props: TabProps) {
  const { status } = props;
  const { target, admitted, static: site, down, transaction, health } = status;
  const [query] = useSearchParams();
  const isOperator = mayOperate(useSession());
  const { current, ...recent } = useRecent(props);
  return (
    <>
      <Batches target={target} linked={query.get('batch')} />
      <Rollout {...props} />
      {health === 'never-run' && (
        <div className="card">
          <Empty title={`${target} has not been deployed yet`}>
            Deploy builds it, starts it, and sends visitors to it once it answers.
          </Empty>
        </div>
      )}
      {isOperator && (health === 'never-run' || isNotUp(status)) && !transaction && (
        <p className="notice info">
          <span>
            If you added it here, you can <Link href={`/new/${target}`}>go on with its first deployment</Link>.
          </span>
        </p>
      )}
      {isOperator && (health === 'never-run' || isNotUp(status)) && !admitted && !site && !transaction && (
        <div className="row">
          <DeleteService target={target} />
        </div>
      )}
      {current && <Current target={target} entry={current} />}
      <TemplateCard {...props} />
      <Containers {...props} />
      {status.server && <Databases {...props} />}
      {(admitted || site || down) && <Charts {...props} />}
      <div className="overview">
        <div className="stack">
          <Recent target={target} {...recent} />
          {containersIn(status).length > 0 && <Databases {...props} />}
          <Jobs {...props} />
        </div>
        <div className="stack">
          <LastBackup {...props} />
          <Servers {...props} />
        </div>
      </div>
    </>
  );
}
