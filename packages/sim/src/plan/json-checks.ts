/** Validators for parsed JSON. Each throws an Error that names the path of the bad value. */
export type Check = (value: unknown, path: string) => void;
type Fields = Readonly<Record<string, Check>>;

function refuse(path: string, want: string): never {
  throw new Error(`${path} must be ${want}`);
}

export const number: Check = (value, path) => {
  if (typeof value !== "number" || !Number.isFinite(value)) refuse(path, "a number");
};
/** A non-negative integer. */
export const whole: Check = (value, path) => {
  if (!Number.isSafeInteger(value) || (value as number) < 0) refuse(path, "a non-negative integer");
};
export const flag: Check = (value, path) => {
  if (typeof value !== "boolean") refuse(path, "true or false");
};
export const text: Check = (value, path) => {
  if (typeof value !== "string") refuse(path, "a string");
};

export function oneOf(values: readonly string[]): Check {
  return (value, path) => {
    if (!values.some((known) => known === value)) refuse(path, `one of ${values.join(", ")}`);
  };
}

export function list(item: Check): Check {
  return (value, path) => {
    if (!Array.isArray(value)) return refuse(path, "a list");
    for (const [i, each] of value.entries()) item(each, `${path}[${i}]`);
  };
}

export function optional(check: Check): Check {
  return (value, path) => {
    if (value !== undefined) check(value, path);
  };
}

export function orNull(check: Check): Check {
  return (value, path) => {
    if (value !== null) check(value, path);
  };
}

/** An object with these fields and no others. */
export function record(fields: Fields): Check {
  return (value, path) => {
    if (typeof value !== "object" || value === null || Array.isArray(value)) return refuse(path, "an object");
    for (const name of Object.keys(value)) {
      if (!Object.hasOwn(fields, name)) throw new Error(`${path} has no field ${name}`);
    }
    for (const [name, check] of Object.entries(fields)) check((value as Fields)[name], `${path}.${name}`);
  };
}

/** Like `record`, but every field is optional. */
export function partial(fields: Fields): Check {
  return record(Object.fromEntries(Object.entries(fields).map(([name, check]) => [name, optional(check)])));
}
