import type { Facts } from '../../facts.ts';
import { dependencySign, findDependency } from '../../guess/dependencies.ts';
import type { Variable } from '../../model.ts';
import type { Framework } from '../framework.ts';
import {
  type SpringSettings,
  springDatabase,
  springProfile,
  springSecrets,
  springSettings,
  springState,
  springUploads,
} from './settings.ts';

const PORT = { slot: 'endpoint-port' };

export const springBoot: Framework = {
  name: 'Spring Boot',
  language: 'java',
  reads: /(?:^|\/)src\/main\/resources\/application(?:-[\w-]+)?\.(?:properties|ya?ml)$/,
  detect: (facts) => dependencySign(facts, /^spring-boot-starter/),
  // No start is proposed here, because the Maven or Gradle stack knows which jar to run.
  starts: () => [],
  settings(facts, wishes) {
    const profile = springProfile(facts, wishes);
    const settings = springSettings(facts, profile);
    const state = springState(facts, settings);
    const uploads = springUploads(facts, settings);
    const health = healthOf(facts, settings);
    const variables: Variable[] = [
      { name: 'SERVER_PORT', value: PORT, why: 'where Spring Boot listens' },
      { name: 'SERVER_ADDRESS', value: { slot: 'endpoint-host' }, why: 'where Spring Boot listens' },
      {
        name: 'SERVER_FORWARD_HEADERS_STRATEGY',
        value: 'native',
        why: 'so that it knows the client behind the router',
      },
      { name: 'SERVER_SHUTDOWN', value: 'graceful', why: 'so that open requests finish' },
    ];
    if (settings.has('management.server.port'))
      variables.push({ name: 'MANAGEMENT_SERVER_PORT', value: PORT, why: 'two builds cannot share a fixed port' });
    if (profile !== null)
      variables.push({ name: 'SPRING_PROFILES_ACTIVE', value: profile, why: 'it has this profile' });
    const postgres = state.stores.length > 0 ? null : springDatabase(facts, settings, wishes);
    const { value: url = '', file } = settings.get('spring.datasource.url') ?? {};
    const isLocal = postgres === null && /^jdbc:\w+:\/\/(?:127\.0\.0\.1|[\w-]+)[:/]/.test(url);
    const asked = (isLocal ? ['URL', 'USERNAME', 'PASSWORD'] : []).map((part) => ({
      name: `SPRING_DATASOURCE_${part}`,
      why: `${file} names a developer’s database server`,
      isSecret: part === 'PASSWORD',
    }));
    return {
      stores: [...state.stores, ...uploads.stores],
      guesses: [...state.guesses, ...uploads.guesses],
      doubts: [...state.doubts, ...uploads.doubts],
      postgres,
      asked: [
        ...asked,
        ...springSecrets(settings).filter(({ name }) => asked.every((variable) => variable.name !== name)),
      ],
      variables: [...variables, ...state.variables, ...uploads.variables],
      ...(health === null ? {} : { health }),
      knowsState: state.stores.length + state.doubts.length + uploads.doubts.length > 0,
    };
  },
};

function healthOf(facts: Facts, settings: SpringSettings): { readonly path: string; readonly because: string } | null {
  const pathSetting = (key: string): string | undefined => settings.get(key)?.value.replace(/\/$/, '');
  const context = pathSetting('server.servlet.contextpath') ?? pathSetting('spring.webflux.basepath') ?? '';
  const path = `${context}${pathSetting('management.endpoints.web.basepath') ?? '/actuator'}/health`;
  return findDependency(facts, /^spring-boot-starter-actuator$/) && { path, because: 'it has Actuator' };
}
