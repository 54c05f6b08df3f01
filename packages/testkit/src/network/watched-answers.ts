/** Records a stream's responses and status for a test, which can wait for them. The transport fills it. */

export class WatchedAnswers<Res, Status> {
  readonly messages: Res[] = [];
  /** Resolves with how the stream ended. */
  readonly ended: Promise<Status>;
  #status: Status | undefined;
  #settle: (status: Status) => void = () => {};
  #look: () => void = () => {};

  constructor() {
    this.ended = new Promise((resolve) => {
      this.#settle = resolve;
    });
  }

  /** Undefined while the stream is open. */
  get status(): Status | undefined {
    return this.#status;
  }

  /** Resolves once there are `count` messages, or the stream has ended. */
  until(count: number): Promise<readonly Res[]> {
    return new Promise((resolve) => {
      this.#look = () => {
        if (this.messages.length >= count || this.#status !== undefined) resolve(this.messages);
      };
      this.#look();
    });
  }

  add(message: Res): void {
    this.messages.push(message);
    this.#look();
  }

  end(status: Status): void {
    this.#status = status;
    this.#settle(status);
    this.#look();
  }
}
