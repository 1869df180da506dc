// The names that were released.
export type {
  AgentCheck,
  AgentStart,
  DISMISSED,
  HostSystem as AgentSystem,
  Runtime as SystemDrivers,
  RuntimeContext as DriverSite,
  SystemEnvironment as AgentEnvironment,
} from '@idunn/host';
