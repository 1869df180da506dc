import { addressOf } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { GroupMember, GroupVerdict, MachineGroup } from '@idunn/region';
import { describeInstance } from './aws-ec2.ts';
import { type AwsOptions, askAws, xmlText, xmlTexts } from './aws-query.ts';
import { type Ec2Instance, instanceOf } from './ec2-identity.ts';
import { askScaler, SCALER_TAG, type ScalerRequest } from './scaler.ts';

interface DescribedGroup {
  readonly least: number;
  readonly desired: number;
  readonly most: number;
  /** The lifecycle state of each instance, by its id. */
  readonly states: ReadonlyMap<string, string>;
  /** The function that resizes the group. Without one, this instance's own role must allow that. */
  readonly scaler: string | null;
}

const stays = (state = ''): boolean => /^(?:Pending|InService)/.test(state);
const failed = (because: string): Outcome<never> => refused(refusal('auto-scaling-failed', `${because}.`));
const foreign = (because: string): Outcome<GroupVerdict> => ok({ kind: 'foreign', because });

/** An EC2 Auto Scaling group in this instance's own account and AWS region. */
export class AutoScalingGroup implements MachineGroup {
  readonly #name: string;
  readonly #own: Ec2Instance;
  readonly #options: AwsOptions;
  /**
   * Caches the address that EC2 has confirmed for each instance, so that surveying an unchanged group takes one
   * request.
   */
  readonly #addresses = new Map<string, string>();

  constructor(name: string, own: Ec2Instance, options: AwsOptions) {
    this.#name = name;
    this.#own = own;
    this.#options = options;
  }

  async survey(members: readonly GroupMember[]): ReturnType<MachineGroup['survey']> {
    const group = await this.#describe();
    if (!group.ok) return group;
    for (const id of this.#addresses.keys()) if (!group.value.states.has(id)) this.#addresses.delete(id);
    const verdicts: GroupVerdict[] = [];
    for (const member of members) {
      const verdict = await this.#judge(member, group.value);
      if (!verdict.ok) return verdict;
      verdicts.push(verdict.value);
    }
    return ok({ least: group.value.least, verdicts });
  }

  async grow(members: number): Promise<Outcome<'asked'>> {
    const group = await this.#describe();
    if (!group.ok) return group;
    const { desired, most, scaler } = group.value;
    const need = `The region needs another machine, but the Auto Scaling group ${this.#name}`;
    // Grow only once all desired instances have joined. Otherwise a launch template whose instances cannot join would
    // grow the group to its maximum.
    if (desired > members) return failed(`${need} wants ${desired} instances already, and only ${members} took part`);
    if (desired >= most) return failed(`${need} is at its maximum size of ${most}`);
    if (scaler !== null) return this.#askScaler(scaler, { action: 'grow', size: desired });
    const DesiredCapacity = String(desired + 1);
    const asked = await this.#ask('SetDesiredCapacity', { AutoScalingGroupName: this.#name, DesiredCapacity });
    return asked.ok ? ok('asked') : asked;
  }

  async shrink({ identity }: GroupMember): Promise<Outcome<'asked'>> {
    const group = await this.#describe();
    if (!group.ok) return group;
    const InstanceId = instanceOf(identity)?.instanceId ?? '';
    // Ask only if the instance is in this group and not leaving. The request itself names no group, and a repeated
    // request must not lower the capacity again.
    const { states, scaler, desired } = group.value;
    if (!stays(states.get(InstanceId))) return ok('asked');
    if (scaler !== null) return this.#askScaler(scaler, { action: 'shrink', size: desired, instance: InstanceId });
    const parameters = { InstanceId, ShouldDecrementDesiredCapacity: 'true' };
    const asked = await this.#ask('TerminateInstanceInAutoScalingGroup', parameters);
    return asked.ok ? ok('asked') : asked;
  }

  /**
   * Checks that a member is an instance of the group. Anyone who has read an identity document can replay it, so the
   * member's address must also belong to that instance.
   */
  async #judge({ identity, address }: GroupMember, { states }: DescribedGroup): Promise<Outcome<GroupVerdict>> {
    const instance = instanceOf(identity);
    if (instance === null) return foreign('names no EC2 instance');
    const { accountId, region, instanceId } = instance;
    const state = states.get(instanceId);
    if (accountId !== this.#own.accountId || region !== this.#own.region || state === undefined) {
      return foreign(`is not in the Auto Scaling group ${this.#name}`);
    }
    if (state.endsWith('Standby')) return ok({ kind: 'standby', because: 'is on standby in the Auto Scaling group' });
    if (!stays(state)) return ok({ kind: 'leaving', because: `is leaving the Auto Scaling group (${state})` });
    const { host } = addressOf(address);
    if (this.#addresses.get(instanceId) !== host) {
      const shown = await describeInstance(this.#options, instance);
      if (shown.kind === 'unknown') return failed(shown.because);
      if (shown.kind === 'absent') return failed(`EC2 does not show ${instanceId}`);
      if (!shown.value.addresses.includes(host)) return foreign(`uses ${host}, which is no address of ${instanceId}`);
      this.#addresses.set(instanceId, host);
    }
    return ok({ kind: 'confirmed' });
  }

  async #describe(): Promise<Outcome<DescribedGroup>> {
    const answer = await this.#ask('DescribeAutoScalingGroups', { 'AutoScalingGroupNames.member.1': this.#name });
    if (!answer.ok) return answer;
    // Remove the warm pool's section, because its `MinSize` could be mistaken for the group's.
    const xml = answer.value.replace(/<WarmPoolConfiguration>.*<\/WarmPoolConfiguration>/s, '');
    if (xmlText(xml, 'MinSize') === '') return failed(`${this.#own.region} has no Auto Scaling group ${this.#name}`);
    const instances = xmlTexts(xmlText(xml, 'Instances'), 'member');
    const tag = xmlTexts(xmlText(xml, 'Tags'), 'member').find((one) => xmlText(one, 'Key') === SCALER_TAG);
    return ok({
      scaler: tag === undefined ? null : xmlText(tag, 'Value'),
      least: Number(xmlText(xml, 'MinSize')),
      desired: Number(xmlText(xml, 'DesiredCapacity')),
      most: Number(xmlText(xml, 'MaxSize')),
      states: new Map(instances.map((one) => [xmlText(one, 'InstanceId'), xmlText(one, 'LifecycleState')])),
    });
  }

  async #askScaler(name: string, request: ScalerRequest): Promise<Outcome<'asked'>> {
    const failure = await askScaler(this.#options, this.#own.region, name, request);
    return failure === null ? ok('asked') : failed(failure);
  }

  async #ask(Action: string, parameters: Readonly<Record<string, string>>): Promise<Outcome<string>> {
    const answer = await askAws(this.#options, 'autoscaling', this.#own.region, { Action, ...parameters });
    return 'failure' in answer ? failed(answer.failure) : ok(answer.xml);
  }
}
