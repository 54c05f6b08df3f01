/** A configuration file as a tree of sections, lists and values, each with its position. */
import type { YamlValue } from "./yaml-scalars.ts";

/** A position in a file. Lines and columns count from 1. */
export type FilePlace = { readonly line: number; readonly column: number };

export type FileNode = { readonly place: FilePlace } & (
  | {
      readonly kind: "value";
      readonly value: YamlValue;
      /** The source text, without quotes. */
      readonly text: string;
      /** The source has an escape from `\x80` to `\xff`, which YAML has turned into a character. */
      readonly hasByteEscape?: true;
    }
  | { readonly kind: "list"; readonly items: readonly FileNode[] }
  | {
      readonly kind: "section";
      readonly entries: ReadonlyMap<string, FileNode>;
      /** The keys that are written in this section, but whose values a later key or a later merge has replaced. */
      readonly replaced: readonly (readonly [string, FileNode])[];
    }
);

export type FileTree = {
  /** Undefined for an empty file. */
  readonly root: FileNode | undefined;
  /** The documents after the first, as far as they are valid. They have no effect. */
  readonly laterRoots: readonly FileNode[];
  /** Parts of the file that have no effect. */
  readonly remarks: readonly { readonly what: string; readonly place: FilePlace }[];
};

export type FileError = { readonly problem: string; readonly place: FilePlace };

/** Parses YAML, which includes JSON. */
export type ParseYaml = (text: string) => FileTree | FileError;
