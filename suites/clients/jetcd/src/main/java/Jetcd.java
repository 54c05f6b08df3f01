import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.cluster.Member;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.CompactOption;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchEvent;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Predicate;

/** All features of the Java client `jetcd`. Its argument is the address of a cluster: HOST:PORT[,HOST:PORT...]. */
public final class Jetcd {
  private static final long TTL_S = 60;

  private final String[] endpoints;
  private final Client client;

  private Jetcd(String[] endpoints) {
    this.endpoints = endpoints;
    this.client = Client.builder().endpoints(endpoints).build();
  }

  public static void main(String[] args) throws Exception {
    var endpoints = List.of(args[0].split(",")).stream().map(place -> "http://" + place).toArray(String[]::new);
    var jetcd = new Jetcd(endpoints);
    Lab.check("values are put, read and deleted", jetcd::values);
    Lab.check("a transaction takes a branch", jetcd::transaction);
    Lab.check("a lease takes its keys along", jetcd::lease);
    Lab.check("a lease is kept alive", jetcd::keepAlive);
    Lab.check("watchers are told of every change", jetcd::watch);
    Lab.check("history is compacted", jetcd::compact);
    Lab.check("a lock is held by one at a time", jetcd::lock);
    Lab.check("an election has one leader at a time", jetcd::election);
    Lab.check("members are added, changed and removed", jetcd::members);
    Lab.check("the servers are looked after", jetcd::maintenance);
    Lab.check("users may do what their roles allow", jetcd::users);
    System.exit(0);
  }

  private Object values() throws Exception {
    var kv = client.getKVClient();
    for (var name : List.of("a", "b", "c")) kv.put(Lab.bytes("kv/" + name), Lab.bytes(name)).get();
    var again = kv.put(Lab.bytes("kv/a"), Lab.bytes("z"), PutOption.builder().withPrevKV().build()).get();
    var byValue = GetOption.builder().isPrefix(true).withLimit(2).withSortField(GetOption.SortTarget.VALUE)
        .withSortOrder(GetOption.SortOrder.DESCEND).build();
    var found = kv.get(Lab.bytes("kv/"), byValue).get();
    var keys = found.getKvs().stream().map(one -> one.getKey() + "=" + one.getValue() + " " + one.getVersion()).toList();
    var deleted = kv.delete(Lab.bytes("kv/"), DeleteOption.builder().isPrefix(true).withPrevKV(true).build()).get();
    var left = kv.get(Lab.bytes("kv/"), GetOption.builder().isPrefix(true).withCountOnly(true).build()).get();
    return List.of(again.getPrevKv().getValue(), keys, found.isMore(), found.getCount(), deleted.getDeleted(),
        deleted.getPrevKvs().size(), left.getCount());
  }

  private Object transaction() throws Exception {
    var key = Lab.bytes("txn");
    var isNew = new Cmp(key, Cmp.Op.EQUAL, CmpTarget.createRevision(0));
    var seen = new ArrayList<Object>();
    for (var value : List.of("first", "second")) {
      var answer = client.getKVClient().txn().If(isNew).Then(Op.put(key, Lab.bytes(value), PutOption.DEFAULT))
          .Else(Op.get(key, GetOption.DEFAULT), Op.delete(key, DeleteOption.DEFAULT)).commit().get();
      seen.add(answer.isSucceeded());
      answer.getGetResponses().forEach(got -> seen.add(got.getKvs().get(0).getValue()));
      answer.getDeleteResponses().forEach(got -> seen.add(got.getDeleted()));
    }
    return seen;
  }

  private Object lease() throws Exception {
    var leases = client.getLeaseClient();
    var id = grant();
    var key = Lab.bytes("leased");
    client.getKVClient().put(key, key, PutOption.builder().withLeaseId(id).build()).get();
    var info = leases.timeToLive(id, LeaseOption.builder().withAttachedKeys().build()).get();
    Lab.must(info.getTTL() > 0, "there is time left");
    var renewed = leases.keepAliveOnce(id).get().getTTL();
    leases.revoke(id).get();
    var left = client.getKVClient().get(key).get().getCount();
    return List.of(info.getGrantedTTL(), info.getKeys(), renewed, left, Lab.errorOf(leases.revoke(id)));
  }

  private Object keepAlive() throws Exception {
    BlockingQueue<LeaseKeepAliveResponse> renewals = new LinkedBlockingQueue<>();
    var id = client.getLeaseClient().grant(15).get().getID();
    try (var keeper = client.getLeaseClient().keepAlive(id, Observers.observer(renewals::add))) {
      return List.of(renewals.take().getTTL(), renewals.take().getTTL());
    }
  }

  private Object watch() throws Exception {
    var kv = client.getKVClient();
    var key = Lab.bytes("watched");
    var revision = kv.put(key, Lab.bytes("1")).get().getHeader().getRevision();
    BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
    var option = WatchOption.builder().withRevision(revision).withPrevKV(true).build();
    var seen = new ArrayList<String>();
    try (var watcher = client.getWatchClient().watch(key, option, answer -> events.addAll(answer.getEvents()))) {
      kv.put(key, Lab.bytes("2")).get();
      kv.delete(key).get();
      for (var i = 0; i < 3; i++) {
        var event = events.take();
        seen.add(event.getEventType() + " " + event.getKeyValue().getValue() + " after " + event.getPrevKV().getValue());
      }
    }
    return seen;
  }

  private Object compact() throws Exception {
    var kv = client.getKVClient();
    var key = Lab.bytes("history");
    var old = kv.put(key, key).get().getHeader().getRevision();
    var revision = kv.put(key, key).get().getHeader().getRevision();
    kv.compact(revision, CompactOption.builder().withCompactPhysical(true).build()).get();
    var fault = new CompletableFuture<Throwable>();
    var option = WatchOption.builder().withRevision(old).build();
    try (var watcher = client.getWatchClient().watch(key, option, Watch.listener(answer -> {}, fault::complete))) {
      var read = kv.get(key, GetOption.builder().withRevision(old).build());
      return List.of(fault.get().getClass().getSimpleName(), Lab.errorOf(read), Lab.errorOf(kv.compact(old)));
    }
  }

  private Object lock() throws Exception {
    var locks = client.getLockClient();
    var door = Lab.bytes("door");
    var first = locks.lock(door, grant()).get().getKey();
    var second = locks.lock(door, grant());
    untilCount("door/", 2);
    Lab.must(!second.isDone(), "the second waits");
    locks.unlock(first).get();
    locks.unlock(second.get().getKey()).get();
    return count("door/");
  }

  private Object election() throws Exception {
    var elections = client.getElectionClient();
    var name = Lab.bytes("chair");
    BlockingQueue<ByteSequence> leaders = new LinkedBlockingQueue<>();
    var seen = new ArrayList<Object>(List.of(Lab.errorOf(elections.leader(name))));
    var first = elections.campaign(name, grant(), Lab.bytes("first")).get().getLeader();
    elections.observe(name, listener(leaders));
    seen.add(leaders.take());
    var second = elections.campaign(name, grant(), Lab.bytes("second"));
    untilCount("chair/", 2);
    elections.proclaim(first, Lab.bytes("still first")).get();
    seen.add(leaders.take());
    seen.add(elections.leader(name).get().getKv().getValue());
    Lab.must(!second.isDone(), "the second waits");
    elections.resign(first).get();
    seen.add(leaders.take());
    elections.resign(second.get().getLeader()).get();
    return seen;
  }

  private static Election.Listener listener(BlockingQueue<ByteSequence> leaders) {
    return new Election.Listener() {
      @Override public void onNext(LeaderResponse leader) {
        leaders.add(leader.getKv().getValue());
      }

      @Override public void onError(Throwable error) {
        leaders.add(Lab.bytes(error.toString()));
      }

      @Override public void onCompleted() {}
    };
  }

  private Object members() throws Exception {
    var cluster = client.getClusterClient();
    var id = addLearner(URI.create("http://127.0.0.1:1")).getId();
    var moved = List.of(URI.create("http://127.0.0.1:2"));
    cluster.updateMember(id, moved).get();
    untilListed(members -> members.stream().anyMatch(member -> member.getPeerURIs().equals(moved)));
    var refused = Lab.errorOf(cluster.promoteMember(id));
    cluster.removeMember(id).get();
    untilListed(members -> members.size() == endpoints.length);
    return List.of(refused, Lab.errorOf(cluster.removeMember(4711)));
  }

  /** Any member answers with what it knows, and one may not know of the change yet. */
  private void untilListed(Predicate<List<Member>> isRight) throws Exception {
    while (!isRight.test(client.getClusterClient().listMember().get().getMembers())) Thread.sleep(10);
  }

  /** Servers refuse it until all members have been connected for 5 s. */
  private Member addLearner(URI peer) throws Exception {
    while (true) {
      try {
        return client.getClusterClient().addMember(List.of(peer), true).get().getMember();
      } catch (ExecutionException error) {
        if (!(error.getCause() instanceof EtcdException known) || known.getErrorCode() != ErrorCode.UNAVAILABLE) throw error;
        Thread.sleep(100);
      }
    }
  }

  private Object maintenance() throws Exception {
    var maintenance = client.getMaintenanceClient();
    for (var endpoint : endpoints) maintenance.defragmentMember(endpoint).get();
    Lab.must(maintenance.hashKV(endpoints[0], 0).get().getHash() != 0, "there is a hash");
    var image = new ByteArrayOutputStream();
    Lab.must(maintenance.snapshot(image).get() == image.size(), "all of the image came");
    Lab.must(image.size() % 512 == 32, "pages, and their digest");
    var leader = maintenance.statusMember(endpoints[0]).get().getLeader();
    var members = client.getClusterClient().listMember().get().getMembers();
    var next = members.stream().filter(member -> member.getId() != leader && !member.getName().isEmpty()).findFirst().orElseThrow();
    var leading = members.stream().filter(member -> member.getId() == leader).findFirst().orElseThrow();
    try (var toLeader = Client.builder().endpoints(leading.getClientURIs()).build()) {
      toLeader.getMaintenanceClient().moveLeader(next.getId()).get();
    }
    var status = maintenance.statusMember(leading.getClientURIs().get(0).toString()).get();
    Lab.must(status.getLeader() == next.getId(), "the other one leads");
    return List.of(status.getVersion(), status.isLearner(), maintenance.listAlarms().get().getAlarms().size());
  }

  private Object users() throws Exception {
    var auth = client.getAuthClient();
    var root = Lab.bytes("root");
    var guest = Lab.bytes("guest");
    for (var name : List.of(root, guest)) {
      auth.userAdd(name, name).get();
      auth.roleAdd(name).get();
      auth.userGrantRole(name, name).get();
    }
    auth.roleGrantPermission(guest, Lab.bytes("hall/"), Lab.bytes("hall0"), Permission.Type.READWRITE).get();
    auth.userChangePassword(guest, Lab.bytes("changed")).get();
    var permission = auth.roleGet(guest).get().getPermissions().get(0);
    var seen = new ArrayList<Object>(List.of(permission.getPermType(), permission.getKey(), permission.getRangeEnd()));
    seen.addAll(List.of(auth.userGet(guest).get().getRoles(), auth.userList().get().getUsers(), auth.roleList().get().getRoles()));
    auth.authEnable().get();
    try (var asRoot = Client.builder().endpoints(endpoints).user(root).password(root).build();
        var asGuest = Client.builder().endpoints(endpoints).user(guest).password(Lab.bytes("changed")).build()) {
      asGuest.getKVClient().put(Lab.bytes("hall/a"), guest).get();
      seen.add(Lab.errorOf(asGuest.getKVClient().put(Lab.bytes("vault"), guest)));
      seen.add(Lab.errorOf(client.getKVClient().get(Lab.bytes("hall/a"))));
      asRoot.getAuthClient().authDisable().get();
    }
    auth.userRevokeRole(guest, guest).get();
    auth.roleRevokePermission(guest, Lab.bytes("hall/"), Lab.bytes("hall0")).get();
    auth.userDelete(guest).get();
    auth.roleDelete(guest).get();
    seen.addAll(List.of(auth.userList().get().getUsers(), auth.roleList().get().getRoles()));
    return seen;
  }

  private long grant() throws Exception {
    return client.getLeaseClient().grant(TTL_S).get().getID();
  }

  private long count(String prefix) throws Exception {
    return client.getKVClient().get(Lab.bytes(prefix), GetOption.builder().isPrefix(true).build()).get().getCount();
  }

  private void untilCount(String prefix, long count) throws Exception {
    while (count(prefix) != count) Thread.sleep(10);
  }
}
