// These aliases keep the names under which the types were released.
export type {
  AgentCheck,
  AgentStart,
  DISMISSED,
  HostSystem as AgentSystem,
  Runtime as SystemDrivers,
  RuntimeContext as DriverSite,
  SystemEnvironment as AgentEnvironment,
} from '@idunn/host';
