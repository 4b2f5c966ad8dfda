#include "sim/gossip/device_resume.h"

#include "base/check.h"
#include "core/guest/guest_dots.h"
#include "core/guest/recovery/lost_replay.h"

enum { DEVICE_RESUME_STEP_US = 20 * 1000 };

void device_resume_observe(struct device_resume *resume, const struct device_oracle *oracle,
                           const struct guest_machine *device)
{
    struct space *seats = device_oracle_space(device, DEVICE_SEATS);
    struct knowledge decisions = {0};
    for (uint32_t i = 1; i <= oracle->last; i++)
        if (oracle->writes[i].is_seat && resume->outcomes[i] == OUTCOME_TENTATIVE)
            resume->outcomes[i] = device_oracle_outcome(seats, &oracle->writes[i]);
    guest_dots_of_person(&seats->known, PERSON_MEMBERS, &decisions);
    if (!seats->lacks_view)
        knowledge_subtract(&decisions, &seats->hidden);
    if (!knowledge_contains(&resume->decisions, &decisions)) {
        resume->has_seats =
            !seats->lacks_view && knowledge_contains(&decisions, &resume->decisions);
        for (uint8_t key = 0; key <= DEVICE_MOVE_KEY + 1; key++)
            resume->seats[key] = device_oracle_read(seats, key, SPACE_STABLE);
    }
    CHECK(knowledge_merge(&resume->decisions, &decisions) == ERR_OK);
    knowledge_release(&decisions);
}

static enum device_recovery_stage stage_of_former(const struct guest_former *former,
                                                  const struct replica *seats)
{
    if (former->was_recovered || former->report == GUEST_FORMER_RECOVERED)
        return DEVICE_RECOVERY_FINISHED;
    if (former->upload.list.length > 0)
        return DEVICE_RECOVERY_UPLOADING;
    if (former->is_finished)
        return seats->primary.keyspace->is_paused ? DEVICE_RECOVERY_WAITING
                                                  : DEVICE_RECOVERY_RESUMING;
    return former->successor != 0 ? DEVICE_RECOVERY_MOVING : DEVICE_RECOVERY_DOWNLOADING;
}

enum device_recovery_stage device_resume_stage(const struct guest_machine *device)
{
    const struct list *formers = &device->formers.channels;
    const struct replica *seats = guest_machine_replica(device, DEVICE_SEATS, "");
    if (seats == NULL || device->earlier_count > 0)
        return DEVICE_RECOVERY_NONE;
    if (device->former_data == NULL)
        return guest_host_hub(device->guests)->local.must_start_over ? DEVICE_RECOVERY_NOTICED
                                                                     : DEVICE_RECOVERY_NONE;
    for (const struct list *at = formers->next; at != formers; at = at->next) {
        const struct guest_former *former = LIST_ITEM(at, const struct guest_former, link);
        if (former->space == seats->space.id)
            return stage_of_former(former, seats);
    }
    return DEVICE_RECOVERY_NONE;
}

const char *device_resume_stage_name(enum device_recovery_stage stage)
{
    static const char *const stage_names[] = {[DEVICE_RECOVERY_NONE] = "none",
                                              [DEVICE_RECOVERY_NOTICED] = "noticed",
                                              [DEVICE_RECOVERY_DOWNLOADING] = "downloading",
                                              [DEVICE_RECOVERY_MOVING] = "moving",
                                              [DEVICE_RECOVERY_UPLOADING] = "uploading",
                                              [DEVICE_RECOVERY_WAITING] = "waiting",
                                              [DEVICE_RECOVERY_RESUMING] = "resuming",
                                              [DEVICE_RECOVERY_FINISHED] = "finished"};
    return stage_names[stage];
}

static struct lost_replay open_replay(const struct guest_machine *member)
{
    const struct replica *seats = guest_machine_replica(member, DEVICE_SEATS, "");
    struct lost_replay replay = {.space = seats->space.id, .status = ERR_RETRY};
    CHECK(lost_merge_open(&replay.merge, host_gossip(member->host), seats) == ERR_OK);
    return replay;
}

uint32_t device_resume_count_devices(const struct guest_machine *member)
{
    struct lost_replay replay = open_replay(member);
    uint32_t count = 0;
    for (uint32_t i = 0; i < replay.merge.count; i++) {
        uint32_t first = 0;
        while (replay.merge.sources[first].device != replay.merge.sources[i].device)
            first++;
        if (first == i)
            count++;
    }
    lost_replay_release(&replay);
    return count;
}

bool device_resume_replay(struct device_oracle *oracle, struct guest_machine *member,
                          unsigned steps)
{
    struct lost_replay replay = open_replay(member);
    for (; steps > 0 && (replay.status == ERR_RETRY || replay.status == ERR_BUSY); steps--) {
        guest_world_run(oracle->world, DEVICE_RESUME_STEP_US);
        device_oracle_check_views(oracle);
        guest_machine_call(member, lost_replay_step, &replay);
    }
    lost_replay_release(&replay);
    return replay.status == ERR_OK;
}

static void check_member(const struct device_resume *resume, struct device_oracle *oracle,
                         struct space *seats)
{
    for (uint32_t i = 1; i <= oracle->last; i++)
        if (resume->outcomes[i] != OUTCOME_TENTATIVE &&
            resume->outcomes[i] != device_oracle_outcome(seats, &oracle->writes[i]))
            guest_world_violation(oracle->world, "the outcome of write %u was not restored", i);
    for (uint8_t key = 0; key <= DEVICE_MOVE_KEY + 1 && resume->has_seats; key++)
        if (device_oracle_read(seats, key, SPACE_STABLE) != resume->seats[key])
            guest_world_violation(oracle->world, "seat %u was not restored", key);
}

void device_resume_finish(struct device_resume *resume, struct device_oracle *oracle)
{
    struct guest_world *world = oracle->world;
    const struct replica *seats = guest_machine_replica(world->machines, DEVICE_SEATS, "");
    for (uint32_t i = 0; i < world->member_count; i++)
        check_member(resume, oracle, device_oracle_space(&world->machines[i], DEVICE_SEATS));
    guest_world_change(world, &(struct change){.kind = CHANGE_RESUME,
                                               .keyspace = seats->keyspace,
                                               .epoch = seats->primary.keyspace->log_epoch});
    knowledge_release(&resume->decisions);
}
