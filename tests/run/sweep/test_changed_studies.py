"""Studies whose clips, config files or code change between two commands. A stand-in replaces the pipeline."""

import os
import random
import re
import shlex
import shutil
from contextlib import contextmanager
from pathlib import Path

import pytest
import yaml
from command_line import train
from lab import write
from sweep_app import metrics
from sweeps import plain
from test_machines import machine_with

import tempcons
from tempcons.base.cache import write_json
from tempcons.base.runtime.process_state import preserve_environment
from tempcons.run.sweep.summary import OTHER_HARDWARE

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("without_plots")]

FOLDER = "outputs/sweeps/study"
STUDY = "-m clip.path=clips alpha=0.01,0.12 sweep.name=study"
MINE = "-m --config-dir=lab experiment=mine sweep.name=study"


class Lab:
    """A working directory. A clip's file holds a number, from which the stand-in computes E_warp with the settings."""

    def __init__(self, capsys):
        self.capsys = capsys
        self.ran = []
        self.after_job = lambda: None

    def pipeline(self, config, folder):
        self.ran.append(config)
        clip = float(Path(config.clip.path).read_text(encoding="utf-8"))
        e_warp = 1e-4 * (clip + config.clip.start + 10 * config.seed) * config.recipe.lambda_r / 20
        e_warp *= 1 - config.recipe.alpha
        folder.mkdir(parents=True, exist_ok=True)
        write_json(folder / "metrics.json", {"direct": metrics(9e-4, 0.0), "phase2": metrics(e_warp, 0.01)})
        used = {"used": {"precision": config.trainer.used_precision}}
        write_json(folder / "manifest.json", {"settings": config.composed | used})
        self.after_job()
        return {"e_warp": e_warp}

    def run(self, line, code=0):
        ended = train(shlex.split(line), self.capsys, Path.cwd())
        assert ended.code == code, ended.err
        return ended

    def table(self, flags="", folder=FOLDER):
        """Return the output of the table's command, below the line with the sweep's command."""
        return self.run(f"sweep table {folder} {flags}").out.partition("\n")[2]

    def rows(self, flags="--columns clips,e_warp", folder=FOLDER):
        """Return the lines of all tables, with single blanks between the cells."""
        lines = [line for line in plain(self.table(flags, folder)).splitlines() if line.startswith("| ")]
        return [" ".join(line.replace("|", " ").split()) for line in lines]


def write_experiment(**settings):
    write(Path(), {"lab/experiment/mine.yaml": yaml.safe_dump({"clip": {"path": "clips"}} | settings)})


@pytest.fixture
def lab(tmp_path, monkeypatch, capsys):
    lab = Lab(capsys)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("tempcons.run.pipeline.run_pipeline", lab.pipeline)
    write(tmp_path, {"clips/a.mp4": "1", "clips/b.mp4": "9", "clips/c.mp4": "2"})
    return lab


@pytest.fixture(scope="module")
def finished(tmp_path_factory):
    """A place for the folder of the finished STUDY."""
    return tmp_path_factory.mktemp("finished") / "outputs"


@pytest.fixture
def study(lab, finished):
    """The lab after the STUDY."""
    if not finished.exists():
        lab.run(STUDY)
        shutil.move("outputs", finished)
        lab.ran.clear()
    shutil.copytree(finished, "outputs")
    return lab


THREE_CLIPS = ["alpha clips e_warp", "0.01 3 (3.96 ± 4.32)e-4", "0.12 3 (3.52 ± 3.84)e-4"]
THREE_CLIPS += ["alpha e_warp", "0.12 (-0.44 ± 0.48)e-4"]


@pytest.mark.journey
def test_a_removed_clip_leaves_the_means_and_a_flag_brings_it_back(study):
    Path("clips/b.mp4").unlink()
    note = "the latest command doesn't have them: clips/b.mp4."
    assert note in " ".join(study.run(STUDY).out.split())
    assert study.rows()[1] == "0.01 2 (1.49 ± 0.70)e-4"
    assert study.rows("--all-clips --columns clips,e_warp") == THREE_CLIPS
    assert note not in study.table("--all-clips")
    for action in ("table --format=tex", "paper --format=tex"):
        assert re.search(rf"^\\par.*{note}", study.run(f"sweep {action} {FOLDER}").out, re.MULTILINE)
    assert note in study.run(f"sweep table {FOLDER} --format=csv").err
    assert "clips/b.mp4" in Path(FOLDER, "report.html").read_text(encoding="utf-8")
    assert [len(tempcons.read_jobs(FOLDER, all_clips=flag)) for flag in (False, True)] == [4, 6]
    assert not study.ran


def test_one_file_is_one_clip_under_any_name(study):
    study.run(STUDY.replace("=clips", f"={Path.cwd()}/clips"))
    assert study.rows() == THREE_CLIPS
    Path("clips/c.mp4").rename("clips/outdoors.mp4")
    shutil.copy("clips/a.mp4", "clips/copy.mp4")
    assert "clips/copy.mp4 is a copy of clips/a.mp4" in study.run(STUDY).err
    assert study.rows() == THREE_CLIPS
    assert "Left out" not in study.table()
    assert set(tempcons.read_metrics(FOLDER)["clip"]) == {"clips/a.mp4", "clips/b.mp4", "clips/outdoors.mp4"}
    assert not study.ran


def test_another_file_under_the_same_name_is_another_clip(study):
    write(Path(), {"clips/b.mp4": "3"})
    study.run(STUDY)
    assert study.rows()[1] == "0.01 3 (1.98 ± 0.99)e-4"
    assert re.search(r"doesn't have them: clips/b\.mp4 \(\w{6}\)\.", study.table())


def test_the_baseline_stays_until_the_same_values_are_listed_in_another_order(study):
    def baseline(values):
        study.run(STUDY.replace("0.01,0.12", values))
        return re.search(r"Differences from alpha=(\S+),", study.table())[1]

    assert [baseline(values) for values in ("0.04", "0.04,0.01,0.12", "0.12,0.01")] == ["0.01", "0.01", "0.12"]


def test_a_note_names_the_earlier_row_that_lacks_an_added_clip(study):
    write(Path(), {"clips/d.mp4": "4"})
    study.run(STUDY.replace("0.01,0.12", "0.01"))
    assert study.rows() == THREE_CLIPS
    assert "missing: clips/d.mp4. These rows lack a clip that others have: alpha=0.12." in study.table()


def test_typing_what_the_default_chose_is_no_difference(study):
    write(Path(), {"clips/d.mp4": "4"})
    assert "8 done\n" in study.run(f"{STUDY} trainer=cpu budget=standard domain=in lambda_r=20").err
    assert study.rows()[:3] == ["alpha clips e_warp", "0.01 4 (3.96 ± 3.52)e-4", "0.12 4 (3.52 ± 3.13)e-4"]
    assert "Left out" not in study.table()


@contextmanager
def a_card(works=True, capability="8.6"):
    """Give the machine a GPU, as far as a sweep and a run's settings can tell."""
    with pytest.MonkeyPatch.context() as patch, preserve_environment():
        machine_with(patch, "a card", capability, works)
        patch.setattr("torch.cuda.empty_cache", lambda: None)
        patch.setattr("tempfile.tempdir", str(Path.cwd()))  # for the card's lock
        yield


def hardware_of_jobs(name):
    return set(map(tuple, tempcons.read_jobs(FOLDER)[["alpha", name]].to_numpy()))


def test_jobs_of_a_cpu_run_again_on_a_gpu_and_keep_their_results(study):
    with a_card():
        study.run(STUDY)
        assert len(study.ran) == 6
        study.run(STUDY)
    assert "device" not in tempcons.read_jobs(FOLDER)
    assert study.rows() == THREE_CLIPS
    study.run(STUDY)
    assert len(study.ran) == 6
    assert len(list(Path(FOLDER).glob("*/metrics.json"))) == 12


@pytest.mark.parametrize(("card", "setting"), [({"works": False}, ""), ({"capability": "7.5"}, "precision=bf16-mixed")])
def test_a_job_runs_again_once_the_card_can_do_what_it_asks_for(lab, card, setting):
    command = f"-m clip.path=clips/a.mp4 alpha=0.1 {setting and 'trainer.' + setting}"
    counts = []
    for properties in (card, card, {}, {}):
        with a_card(**properties):
            lab.run(command)
        counts.append(len(lab.ran))
    assert counts == [1, 1, 2, 2]


def test_rows_of_other_devices_get_a_column_and_are_not_compared(study):
    with a_card():
        study.run(STUDY.replace("0.01,0.12", "0.04"))
    assert hardware_of_jobs("device") == {("0.01", "cpu"), ("0.12", "cpu"), ("0.04", "gpu")}
    assert study.rows()[4:] == ["alpha device e_warp", "0.12 cpu (-0.44 ± 0.48)e-4"]
    for action in ("table", "paper"):
        assert OTHER_HARDWARE.format(names="device") in study.run(f"sweep {action} {FOLDER}").out


def test_the_precision_that_a_cpu_chose_counts_but_a_swept_one_is_compared(lab, monkeypatch):
    for has_bfloat16, alphas in (False, "0.01,0.12"), (True, "0.12"):
        monkeypatch.setattr("torch.cpu._is_avx512_bf16_supported", lambda value=has_bfloat16: value)
        lab.run(STUDY.replace("0.01,0.12", alphas))
    assert len(lab.ran) == 9
    assert hardware_of_jobs("precision") == {("0.01", "32-true"), ("0.12", "bf16-mixed")}
    assert "Differences" not in lab.table()
    lab.run("-m clip.path=clips trainer.precision=32-true,bf16-mixed sweep.name=swept")
    assert "Differences from trainer.precision=32-true" in lab.table(folder="outputs/sweeps/swept")


def test_a_typed_value_is_not_the_job_of_a_default_that_only_hydra_resolves_to_it(lab):
    command = "-m clip.path=clips/a.mp4 edit=nada_sketch phase=both family.flow.weights=raft-small sweep.name=study"
    for typed in ("", "phase2.steps=80", "family.flow.updates=2"):
        lab.run(f"{command} {typed}")
    assert [(run.recipe.phase2.steps, run.recipe.phase2.repeat_pairs) for run in lab.ran[:2]] == [
        (80, False),
        (80, True),
    ]
    assert [run.family.flow.network.values["updates"] for run in lab.ran] == [12, 12, 2]


def test_an_edited_file_gives_a_column_and_a_copy_gives_the_same_table(lab):
    for start, alpha in ((0, 0.01), (1, 0.12)):
        write_experiment(clip={"path": "clips", "start": start})
        lab.run(f"{MINE} alpha={alpha}")
    assert lab.rows() == ["alpha clip.start clips e_warp", "0.01 0 3 (3.96 ± 4.32)e-4", "0.12 1 3 (4.40 ± 3.84)e-4"]
    assert "differ in clip.start were measured on other frames" in lab.table()

    lab.run(f"{MINE} alpha=0.01,0.12")
    table = lab.table()
    assert lab.rows()[:2] == ["alpha clips e_warp", "0.01 3 (4.95 ± 4.32)e-4"]
    shutil.unpack_archive(shutil.make_archive("study", "zip", FOLDER), "unpacked")
    for path in Path("unpacked").rglob("*"):  # the superseded jobs look the newest
        os.utime(path, (0, 2e9 - Path(FOLDER, path.relative_to("unpacked")).stat().st_mtime))
    shutil.rmtree("lab")
    shutil.rmtree("clips")
    assert lab.table(folder="unpacked") == table


def test_a_job_in_a_numbered_folder_runs_again_with_other_settings(lab):
    for alpha in (0.01, 0.12, 0.12):
        lab.run(f"-m clip.path=clips/a.mp4 alpha={alpha} sweep.name=study hydra.sweep.subdir=${{hydra.job.num}}")
    assert [config.recipe.alpha for config in lab.ran] == [0.01, 0.12]
    assert lab.rows("--columns e_warp") == ["e_warp", "0.880e-4"]


def test_a_file_that_is_changed_back_gives_the_earlier_jobs(lab):
    for lambda_r in (20, 40, 20):
        write_experiment(clip={"path": "clips/a.mp4"}, lambda_r=lambda_r)
        lab.run(f"{MINE} alpha=0.01")
    assert list(tempcons.read_jobs(FOLDER, metrics=True).e_warp) == pytest.approx([0.99e-4])
    assert len(lab.ran) == 2


@pytest.mark.parametrize(
    ("change", "shown"),
    [
        ({"clip": {"path": "clips", "start": 1}}, "clips differ in clip.start: 0 for clips/a.mp4; 1 for clips/b.mp4"),
        ({"lambda_r": 40}, "| lambda_r "),
    ],
)
def test_the_table_shows_a_file_that_changes_during_the_sweep(lab, change, shown):
    write_experiment()
    lab.after_job = lambda: write_experiment(**change)
    lab.run(f"{MINE} alpha=0.01")
    assert shown in lab.table()


def test_a_group_stands_for_its_values_but_not_for_those_of_an_edited_file(lab):
    command = f"{MINE} clip.path=clips/a.mp4"
    write_experiment()
    lab.run(f"{command} edit=smile,nada_sketch recipe=tempcons,paper")
    assert list(tempcons.read_jobs(FOLDER)) == ["state", "error", "edit", "recipe"]
    write_experiment(defaults=[{"override /inversion": "encoder"}], r_factor=1)
    lab.run(f"{command} edit=older")
    assert set(tempcons.read_jobs(FOLDER)) == {"state", "error", "edit", "recipe", "inversion", "r_factor"}


def test_changed_code_and_a_changed_input_are_columns_until_all_jobs_have_run_again(lab, monkeypatch):
    monkeypatch.syspath_prepend(Path.cwd())
    command = "-m clip.path=clips/a.mp4 sweep.name=study +losses.own._target_=study_loss.Own +losses.own.mask=mask.npy"
    write(Path(), {"study_loss.py": "WEIGHT = 1", "mask.npy": "old"})
    lab.run(f"{command} alpha=0.01")
    write(Path(), {"study_loss.py": "WEIGHT = 20", "mask.npy": "changed"})
    lab.run(f"{command} alpha=0.12")
    jobs = tempcons.read_jobs(FOLDER)
    assert list(jobs.version) == ["1", "2"]
    assert re.fullmatch(r"mask\.npy \(\w{6}\) mask\.npy", " ".join(jobs["losses.own.mask"]))
    assert "differ in version were made by other code" in lab.table()
    lab.run(f"{command} alpha=0.01,0.12")
    assert list(tempcons.read_jobs(FOLDER)) == ["state", "error", "alpha"]


def test_an_interrupted_command_keeps_the_clips_that_it_has_not_reached(study):
    def interrupt():
        raise KeyboardInterrupt

    write(Path(), {"clips/0.mp4": "5"})
    study.after_job = interrupt
    study.run(STUDY.replace("=clips", f"={Path.cwd()}/clips"), code=130)
    assert study.rows() == THREE_CLIPS
    assert study.run(f"sweep status {FOLDER}").err == "6 done, 2 missing\n"


def test_a_sweep_of_an_earlier_release_is_continued(study):
    for name in ("commands.json", "*/launches.json", "*/record.json"):
        for path in Path(FOLDER).glob(name):
            path.unlink()
    for job in list(Path(FOLDER).glob("*/")):  # those releases had other keys
        job.rename(f"{job}0")
    assert study.rows() == THREE_CLIPS
    study.run(STUDY.replace("0.01,0.12", "0.04"))
    assert [row.split()[:3] for row in study.rows()[1:4]] == [
        ["0.01", "1", "3"],
        ["0.12", "1", "3"],
        ["0.04", "2", "3"],
    ]
    study.run(STUDY)
    assert study.rows()[:3] == THREE_CLIPS[:3]


def test_single_runs_know_their_clips_by_content_too(lab):
    lab.run("clip.path=clips/a.mp4 alpha=0.01 hydra.run.dir=runs/1")
    lab.run("clip.path=clips/b.mp4 alpha=0.01 trainer=cpu hydra.run.dir=runs/2")
    Path("clips/a.mp4").rename("first.mp4")
    tempcons.edit("first.mp4", "eyeglasses", "alpha=0.12", folder="runs/3")
    tempcons.run_pipeline(tempcons.compose(f"clip.path={Path.cwd()}/clips/b.mp4", "alpha=0.12"), "runs/4")
    for number in "34":  # the stand-in's result isn't saved, so its folder needs another sign of a run
        Path("runs", number, "result.safetensors").touch()
    assert lab.rows(folder="runs")[:3] == ["alpha clips e_warp", "0.01 2 (4.95 ± 5.60)e-4", "0.12 2 (4.40 ± 4.98)e-4"]


def test_settings_are_texts_unless_numbers_are_asked_for(study):
    assert list(tempcons.read_jobs(FOLDER).alpha[:2]) == ["0.01", "0.12"]
    jobs = tempcons.read_jobs(FOLDER, metrics=True, numbers=True)
    assert list(jobs[jobs.alpha == 0.12]["clip.path"]) == ["clips/a.mp4", "clips/b.mp4", "clips/c.mp4"]


def change_study(chance):
    """Make one random change to the clips, the config file or the sweep's folder, and return its name."""
    clips = sorted(Path("clips").iterdir())
    clip = chance.choice(clips)
    new = Path("clips", f"{chance.randrange(10**6)}.mp4")
    job = chance.choice(sorted(Path(FOLDER).glob("[!.]*/"), key=lambda job: (job / "launches.json").read_bytes()))
    lost = chance.choice(["metrics.json", "record.json", "status.json"])
    content = str(chance.uniform(1, 9))

    def copy_folder():
        shutil.move(FOLDER, "moved")
        shutil.copytree("moved", FOLDER, copy_function=shutil.copyfile)
        shutil.rmtree("moved")

    changes = {
        "add a clip": lambda: new.write_text(content, encoding="utf-8"),
        "remove a clip": lambda: clip.unlink() if len(clips) > 2 else None,
        "rename a clip": lambda: clip.rename(new),
        "replace a clip": lambda: clip.write_text(content, encoding="utf-8"),
        "edit lambda_r": lambda: write_experiment(lambda_r=chance.choice([20, 30])),
        "edit the frames": lambda: write_experiment(clip={"path": "clips", "start": chance.randrange(2)}),
        "lose a job": lambda: shutil.rmtree(job),
        "lose a file": lambda: (job / lost).unlink(missing_ok=True),
        "copy the folder": copy_folder,
    }
    name = chance.choice(list(changes))
    changes[name]()
    return name


@pytest.mark.parametrize("seed", [1, 8])
def test_after_random_changes_a_repeated_study_equals_a_fresh_one(lab, seed):
    chance = random.Random(seed)
    write_experiment()
    command = f"{MINE} alpha=0.12,0.01"
    lab.run(command)
    for attempt in range(3):
        changes = [change_study(chance) for _ in range(3)]
        repeated = command + chance.choice(["", " trainer=cpu", f" clip.path={Path.cwd()}/clips"])
        lab.run(repeated)
        lab.run(f"{command} output.root=fresh{attempt}")
        fresh = lab.rows("", f"fresh{attempt}/sweeps/study")
        assert len(fresh) == 5
        assert lab.rows("") == fresh, (changes, repeated)
