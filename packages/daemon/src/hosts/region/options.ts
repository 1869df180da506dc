import type { Applicant, RegionOptions } from '@idunn/region';
import { awsEc2End, programEnd, programScale } from '@idunn/replication/machine-end';
import type { DaemonContext } from '../../core/context.ts';
import { awsOf, groupOf } from './identity.ts';

/** The getters use fleet.toml as last read, so changing these options needs no daemon restart. */
export function optionsOf(context: DaemonContext, self: Applicant): RegionOptions {
  const settings = () => context.fleet.last.fleet.region;
  const group = settings()?.autoScalingGroup;
  return {
    self,
    group: groupOf(context, group, self),
    get end() {
      const end = settings()?.end ?? null;
      if (end === null) return undefined;
      return {
        driver: end.driver === 'program' ? programEnd(end.command) : awsEc2End({ ...awsOf(context), group }),
        afterMs: end.afterMs,
        ...(end.driver === 'program' ? { pauseMs: end.pauseMs } : {}),
      };
    },
    get rebalance() {
      return settings()?.rebalance ?? 'manual';
    },
    get scale() {
      const scale = settings()?.scale ?? null;
      return scale === null ? undefined : { driver: programScale(scale.command), least: scale.least };
    },
  };
}
