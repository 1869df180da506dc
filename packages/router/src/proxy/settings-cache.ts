import type { Clock } from '@idunn/kernel';
import type { AccessLog } from '../access/access-log.ts';
import { CompressionBudget } from '../compression/time-budget.ts';
import { type Log, whereOf } from '../log.ts';
import type { SampledLogin } from '../logins/model.ts';
import { LoginSample } from '../logins/sample.ts';
import {
  type PageName,
  type RouteSettings,
  readRouteSettings,
  targetsWithRouteSettings,
} from '../model/route-settings.ts';
import { WebsiteVisits } from '../visits/visits.ts';
import type { ClientSettings } from './routed-client.ts';
import { visitorPage } from './visitor-page.ts';

export interface LiveSettings extends ClientSettings {
  readonly inMaintenance: boolean;
  readonly isTransparent?: boolean;
  readonly sleep?: RouteSettings['sleep'];
  readonly visits?: WebsiteVisits | undefined;
}

const MAINTENANCE_PAGE = visitorPage('route-in-maintenance', 503);

/** The settings of each target's route, as their files were last read. */
export class SettingsCache {
  readonly #directory: string;
  readonly #accessLog: AccessLog;
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #compression: CompressionBudget;
  readonly #defaults: LiveSettings;
  readonly #settings = new Map<string, LiveSettings>();

  constructor(directory: string, accessLog: AccessLog, { log, clock }: { readonly log: Log; readonly clock: Clock }) {
    this.#directory = directory;
    this.#accessLog = accessLog;
    this.#log = log;
    this.#clock = clock;
    this.#compression = new CompressionBudget(clock);
    this.#defaults = { inMaintenance: false, pages: new Map(), accessLog };
  }

  of(target: string): LiveSettings {
    return this.#settings.get(target) ?? this.#defaults;
  }

  /** The samples of logged-in requests, by target. */
  logins(): Readonly<Record<string, readonly SampledLogin[]>> {
    return Object.fromEntries(
      [...this.#settings].flatMap(([target, { logins }]) => (logins ? [[target, logins.read()]] : [])),
    );
  }

  /** Reads the file of one target, or with `null` of all. A file that cannot be read changes nothing. */
  reload(only: string | null): void {
    const attempt = (target: string | null, read: () => void): void => {
      try {
        read();
      } catch (error) {
        this.#log.write('route-settings-unreadable', { target, error: whereOf(error) });
      }
    };
    attempt(only, () => {
      const all = (): Set<string> => new Set([...this.#settings.keys(), ...targetsWithRouteSettings(this.#directory)]);
      for (const target of only === null ? all() : [only]) attempt(target, () => this.#read(target));
    });
  }

  #read(target: string): void {
    const settings = readRouteSettings(this.#directory, target);
    if (settings === null) this.#settings.delete(target);
    else this.#settings.set(target, this.#liveOf(settings, this.of(target)));
  }

  #liveOf(settings: RouteSettings, before: LiveSettings): LiveSettings {
    const { maintenance, pages: own = {}, accessLog, transparent, noindex, sleep, compress, realIp } = settings;
    const pages = new Map<PageName, Buffer>();
    for (const name of [502, 503, 504, 'maintenance'] as const) {
      if (own[name] !== undefined) pages.set(name, Buffer.from(own[name], 'base64'));
    }
    pages.set('maintenance', pages.get('maintenance') ?? pages.get(503) ?? MAINTENANCE_PAGE);
    if (settings.visitors) before.visits?.follow(settings.visitors);
    return {
      inMaintenance: maintenance !== undefined,
      isTransparent: transparent === true,
      noindex,
      realIp,
      compression: compress && this.#compression,
      logins: settings.sampleLogins && (before.logins ?? new LoginSample(this.#clock)),
      visits: settings.visitors && (before.visits ?? new WebsiteVisits(settings.visitors, this.#clock)),
      sleep,
      pages,
      accessLog: accessLog === false ? null : this.#accessLog,
    };
  }
}
