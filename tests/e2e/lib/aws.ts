import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { generateKeyPairSync, sign } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo, ListenOptions } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { ACCOUNT, allows, functionArn, GROUP, type GroupTag, groupArn, readStack, roleOf } from './aws-template.ts';
import type { Scope } from './fleet.ts';
import type { Host } from './region.ts';
import { until } from './until.ts';

const MOTO = join(import.meta.dirname, '../../../node_modules/.cache/moto');
export const NO_MOTO = !existsSync(MOTO) && 'moto is not installed; npm run verify -- --all installs it with pip';
/** The first start compiles moto and its libraries. */
const MOTO_START_MS = 180_000;

/** No Python program of these tests finds a key or a setting of the machine. */
const PYTHON_ENVIRONMENT = {
  PATH: process.env['PATH'],
  PYTHONPATH: MOTO,
  AWS_ACCESS_KEY_ID: 'test',
  AWS_SECRET_ACCESS_KEY: 'test',
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_CONFIG_FILE: '/dev/null',
  AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
};
/** Calls the function's handler as Lambda does, which also answers 200 for an exception. */
const RUN_HANDLER = `
import json, sys
try:
    print(json.dumps(handler(json.loads(sys.argv[1]), None)))
except Exception as error:
    print(json.dumps({"errorMessage": str(error)}))`;
/** Stands in for an instance's id at the front that the function calls. */
const SCALER = 'scaler';

/** Where a host reaches the front: an address for documentation, on the host's own loopback device. */
export const FRONT = { host: '192.0.2.254', port: 4566 };
const APIS = ['EC2', 'AUTO_SCALING', 'LAMBDA'];
const DENIED = '<ErrorResponse><Code>AccessDenied</Code></ErrorResponse>';
const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 1024 });
const all = (xml: string, element: string): string[] =>
  [...xml.matchAll(new RegExp(`<${element}>(.*?)</${element}>`, 'gs'))].map(([, inner = '']) => inner);

export interface Instance {
  readonly id: string;
  readonly address: string;
}

/**
 * EC2 and Auto Scaling by moto, with one group. A front adds what moto lacks: an instance's metadata, the group's
 * history, and EC2 forgetting an instance. It runs the template's function, and denies what its roles do not allow.
 */
export class EmulatedAws {
  /** The instances that EC2 no longer shows. */
  readonly forgotten = new Set<string>();
  /** The group's activities, newest first. The front serves one a page. */
  readonly history: { id: string; status: string }[] = [];
  /** The actions that the drivers have asked for. */
  readonly asked = new Set<string>();
  readonly #stack = readStack();
  /** What the instances may do. */
  role = roleOf(this.#stack);
  /** Changes moto's answers, for states that it does not know. */
  rewrite = (xml: string): string => xml;
  readonly #scope: Pick<Scope, 'after'>;
  #url = '';

  constructor(scope: Pick<Scope, 'after'>) {
    this.#scope = scope;
  }

  async start(size: { readonly MinSize: string; readonly MaxSize: string }): Promise<void> {
    const env = { ...PYTHON_ENVIRONMENT, MOTO_EC2_LOAD_DEFAULT_AMIS: 'false' };
    // -S keeps the machine's own Python packages out.
    const words = ['-S', '-m', 'moto.server', '-H', '127.0.0.1', '-p', '0'];
    const moto = spawn('python3', words, { env, stdio: ['ignore', 'ignore', 'pipe'] });
    this.#scope.after(async () => void moto.kill('SIGKILL'));
    let log = '';
    moto.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));
    const listening = /(?<=Running on )http:\/\/127\.0\.0\.1:\d+/;
    await until(
      () => log,
      (seen) => listening.test(seen),
      { limitMs: MOTO_START_MS },
    );
    this.#url = listening.exec(log)?.[0] ?? '';
    const CidrBlock = '172.30.0.0/24';
    const [VpcId = ''] = all(await this.ask('ec2', 'CreateVpc', { CidrBlock }), 'vpcId');
    const [VPCZoneIdentifier = ''] = all(await this.ask('ec2', 'CreateSubnet', { VpcId, CidrBlock }), 'subnetId');
    await this.ask('ec2', 'CreateLaunchTemplate', {
      LaunchTemplateName: 'idunn',
      'LaunchTemplateData.ImageId': 'ami-12345678',
      'LaunchTemplateData.InstanceType': 't3.small',
    });
    const template = { 'LaunchTemplate.LaunchTemplateName': 'idunn', VPCZoneIdentifier };
    await this.ask('autoscaling', 'CreateAutoScalingGroup', { AutoScalingGroupName: GROUP, ...template, ...size });
    for (const tag of this.#stack.Resources.Group.Properties.Tags) if (tag) await this.tag('CreateOrUpdateTags', tag);
  }

  async tag(action: 'CreateOrUpdateTags' | 'DeleteTags', { Key, Value }: GroupTag): Promise<void> {
    const fields = { ResourceId: GROUP, ResourceType: 'auto-scaling-group', PropagateAtLaunch: 'false', Key, Value };
    const parameters = Object.entries(fields).map(([name, value]) => [`Tags.member.1.${name}`, value]);
    await this.ask('autoscaling', action, Object.fromEntries(parameters));
  }

  /** Runs the template's function under its own role, and returns its answer. */
  async invokeScaler(request: string): Promise<string> {
    const { Code, Environment } = this.#stack.Resources.Scaler.Properties;
    const endpoint = { AWS_ENDPOINT_URL: await this.#loopbackFront(SCALER), AWS_DEFAULT_REGION: ACCOUNT.region };
    const env = { ...PYTHON_ENVIRONMENT, ...endpoint, ...Environment.Variables };
    return (await promisify(execFile)('python3', ['-S', '-c', Code.ZipFile + RUN_HANDLER, request], { env })).stdout;
  }

  async ask(service: string, Action: string, parameters: Readonly<Record<string, string>> = {}): Promise<string> {
    const scope = `AWS4-HMAC-SHA256 Credential=test/20270101/${ACCOUNT.region}/${service}/aws4_request`;
    const [status, xml] = await this.#pass(scope, new URLSearchParams({ Action, ...parameters }));
    assert.equal(status, 200, xml);
    return xml;
  }

  /** The group's instances, oldest first. */
  async instances(): Promise<Instance[]> {
    const ids = all(await this.ask('autoscaling', 'DescribeAutoScalingGroups'), 'InstanceId');
    return Promise.all(
      ids.map(async (id) => {
        const [address = ''] = all(
          await this.ask('ec2', 'DescribeInstances', { 'InstanceId.1': id }),
          'privateIpAddress',
        );
        return { id, address };
      }),
    );
  }

  /** Every endpoint of a driver, on loopback. */
  async endpoints(): Promise<Record<'metadataUrl' | 'endpoint' | 'autoScalingEndpoint' | 'lambdaEndpoint', string>> {
    const url = await this.#loopbackFront('');
    return { metadataUrl: url, endpoint: url, autoScalingEndpoint: url, lambdaEndpoint: url };
  }

  async #loopbackFront(instanceId: string): Promise<string> {
    const server = await this.#front(instanceId, { host: '127.0.0.1', port: 0 });
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** Makes a host that instance, and sets Idunn up with every endpoint on the host's loopback. */
  async become(host: Host, { id, address }: Instance): Promise<void> {
    await this.#front(id, { path: host.path('/srv/aws.sock') });
    await writeFile(host.path('/etc/ec2.pem'), publicKey.export({ type: 'spki', format: 'pem' }));
    const endpoints = ['AWS_EC2_METADATA_SERVICE_ENDPOINT', ...APIS.map((api) => `AWS_ENDPOINT_URL_${api}`)]
      .map((name) => `${name}=http://${FRONT.host}:${FRONT.port}`)
      .join(' ');
    await host.sh(`ip addr add ${address}/24 dev eth0
      ip addr add ${FRONT.host} dev lo
      systemd-run --socket-property=ListenStream=${FRONT.host}:${FRONT.port} \
        /lib/systemd/systemd-socket-proxyd /srv/aws.sock
      systemctl set-environment ${endpoints} IDUNN_EC2_CERTIFICATE=/etc/ec2.pem
      idunn setup --yes`);
    const { pid } = JSON.parse(await host.sh('idunn daemon --detach --json')) as { pid: number };
    const environment = await host.sh(`cat /proc/${pid}/environ`);
    for (const one of endpoints.split(' ')) assert.ok(environment.includes(one), `the daemon lacks ${one}`);
  }

  async #front(instanceId: string, place: ListenOptions): Promise<Server> {
    const server = createServer((request, response) => {
      this.#answer(instanceId, request).then(
        ([status, body]) => response.writeHead(status).end(body),
        () => response.destroy(),
      );
    });
    await once(server.listen(place), 'listening');
    this.#scope.after(async () => server.close().closeAllConnections());
    return server;
  }

  async #answer(instanceId: string, request: IncomingMessage): Promise<readonly [number, string]> {
    if (request.method !== 'POST') return metadataOf(instanceId, request.url ?? '');
    const body = await text(request);
    const [, region = '', service] = /\/([^/]+)\/(\w+)\/aws4_request/.exec(request.headers.authorization ?? '') ?? [];
    if (service === 'lambda') return this.#answerLambda(request.url ?? '', region, body);
    const query = new URLSearchParams(body);
    const action = `${service}:${query.get('Action')}`;
    if (instanceId !== SCALER) this.asked.add(action);
    const role = instanceId === SCALER ? roleOf(this.#stack, 'ScalerRole') : this.role;
    const resource = action.includes(':Describe') ? '*' : groupArn(query.get('AutoScalingGroupName') ?? GROUP);
    if (!allows(role, action, resource, region)) return [403, DENIED];
    if (this.forgotten.has(query.get('InstanceId.1') ?? '')) query.set('InstanceId.1', 'i-00000000000000000');
    const [status, xml] = await this.#pass(request.headers.authorization ?? '', query);
    const page = Number(query.get('NextToken'));
    const activity = this.history[page];
    if (query.get('Action') !== 'DescribeScalingActivities' || !activity) return [status, this.rewrite(xml)];
    const activities = `<Activities><member><Description>Terminating EC2 instance: ${activity.id}</Description>
      <StatusCode>${activity.status}</StatusCode></member></Activities><NextToken>${page + 1}</NextToken>`;
    return [status, xml.replace(/<Activities\s*\/>|<Activities><\/Activities>/, activities)];
  }

  async #answerLambda(path: string, region: string, body: string): Promise<readonly [number, string]> {
    const [, name = ''] = /^\/2015-03-31\/functions\/([^/]+)\/invocations$/.exec(path) ?? [];
    this.asked.add('lambda:InvokeFunction');
    const isAllowed = allows(this.role, 'lambda:InvokeFunction', functionArn(name), region);
    return isAllowed ? [200, await this.invokeScaler(body)] : [403, '{"Message":"It is not authorized."}'];
  }

  /** moto finds the service and the AWS region in the signature's scope. It needs a region that exists. */
  async #pass(signature: string, body: URLSearchParams): Promise<readonly [number, string]> {
    const headers = { authorization: signature.replace(ACCOUNT.region, 'eu-central-1') };
    const answer = await fetch(this.#url, { method: 'POST', headers, body });
    return [answer.status, await answer.text()];
  }
}

function metadataOf(instanceId: string, path: string): readonly [number, string] {
  const document = JSON.stringify({ ...ACCOUNT, instanceId });
  const found = {
    '/latest/api/token': 'token',
    '/latest/dynamic/instance-identity/document': document,
    '/latest/dynamic/instance-identity/signature': sign('sha256', Buffer.from(document), privateKey).toString('base64'),
    '/latest/meta-data/iam/security-credentials/': 'role',
    '/latest/meta-data/iam/security-credentials/role': '{"AccessKeyId":"test","SecretAccessKey":"test","Token":"test"}',
  }[path];
  return found === undefined ? [404, ''] : [200, found];
}
